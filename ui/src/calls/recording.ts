// Voice and video messages. A recording stays in this page until it is sent or discarded.
import { signal } from '@preact/signals';
import type { FileAt } from '../api-types.ts';
import { ask, fileUrl, post, upload } from '../api.ts';
import { encode } from '../path.ts';
import { capture, problem, release } from './devices.ts';

/** The longest recording, in seconds. */
export const LONGEST = 600;
const RATES = { audioBitsPerSecond: 32_000, videoBitsPerSecond: 600_000 };
const NAME = /^(voice|video)-\d{8}T\d{6}Z-[0-9a-f]{4}\.(webm|m4a|mp4)$/;

export type Draft = { content: Blob; name: string };
export type Running = { stream: MediaStream; stop: () => void };

/** The recordings that are not sent yet, by contact. */
export const drafts = signal(new Map<string, Draft | undefined>());

const setDraft = (who: string, draft?: Draft): void => {
  drafts.value = new Map(drafts.value).set(who, draft);
};

/** What a file with this name is, if it is a recording. */
export const recorded = (name: string): 'voice' | 'video' | undefined => NAME.exec(name)?.[1] as 'voice' | 'video';

const nameFor = (video: boolean, type: string): string => {
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const ending = type.endsWith('webm') ? 'webm' : video ? 'mp4' : 'm4a';
  return `${video ? 'video' : 'voice'}-${time}-${crypto.randomUUID().slice(0, 4)}.${ending}`;
};

const warn = (event: Event): void => event.preventDefault();

/** Begin to record. `ended` is called when the draft is there, and the devices are off. */
export const record = async (who: string, video: boolean, ended: () => void): Promise<Running> => {
  const types = ['webm', 'mp4'].map((format) => `${video ? 'video' : 'audio'}/${format}`);
  const mimeType = types.find((type) => globalThis.MediaRecorder?.isTypeSupported(type));
  if (!mimeType) throw problem('oldBrowser');
  const stream = await capture({ audio: true, video });
  try {
    const recorder = new MediaRecorder(stream, { mimeType, ...RATES });
    const stop = (): void => recorder.stop();
    // Without slices, the browser writes the duration into the file.
    recorder.start();
    const timer = setTimeout(stop, LONGEST * 1000);
    addEventListener('beforeunload', warn);
    recorder.addEventListener('dataavailable', ({ data }) => {
      if (data.size > 0) setDraft(who, { content: data, name: nameFor(video, mimeType) });
    });
    recorder.addEventListener('stop', () => {
      clearTimeout(timer);
      removeEventListener('beforeunload', warn);
      release(stream);
      ended();
    });
    return { stream, stop };
  } catch (error) {
    release(stream);
    throw error;
  }
};

export const discard = (who: string): void => setDraft(who);

/** Only recorded files can be sent, so it is stored in the folder of the conversation first. */
export const sendDraft = async (who: string, { content, name }: Draft, folder: FileAt): Promise<void> => {
  const file = { bucket: folder.bucket, path: `${folder.path}/${name}` };
  const url = fileUrl(file.bucket, encode(file.path));
  await upload(url, content);
  try {
    await post(`/v1/messages/${encodeURIComponent(who)}`, { files: [file] });
  } catch (error) {
    await ask(url, { method: 'DELETE' }).catch(() => undefined);
    throw error;
  }
  discard(who);
};

addEventListener('beforeunload', (event) => [...drafts.value.values()].some(Boolean) && warn(event));
