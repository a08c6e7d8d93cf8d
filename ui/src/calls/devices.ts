// The microphone and the camera. Each reason why they cannot be used has a sentence.
import { Failure, failureOf } from '../api.ts';
import type { problems } from '../texts/en-calls.ts';

export type Problem = keyof typeof problems;

/** A failure whose kind names a sentence in `problems`. */
export const problem = (kind: Problem, details = ''): Failure => new Failure(kind, details);

/** The window of wizefs can neither call nor record, so it leaves that to a browser. */
export const isInWindow = 'wizefsDrop' in globalThis;

const causeOf = async (name: string, { audio, video }: MediaStreamConstraints): Promise<Problem> => {
  if (name === 'NotAllowedError' || name === 'SecurityError') return video ? 'cameraDenied' : 'microphoneDenied';
  if (name !== 'NotFoundError' && name !== 'OverconstrainedError') return 'deviceBusy';
  const devices = await navigator.mediaDevices.enumerateDevices();
  const hasMicrophone = devices.some(({ kind }) => kind === 'audioinput');
  return !video || (audio && !hasMicrophone) ? 'noMicrophone' : 'noCamera';
};

/** Switch devices on. The caller must `release` them. */
export const capture = async (wanted: { audio: boolean; video: boolean }): Promise<MediaStream> => {
  if (!isSecureContext) throw problem('needsTls');
  if (!navigator.mediaDevices) throw problem('oldBrowser');
  try {
    return await navigator.mediaDevices.getUserMedia(wanted);
  } catch (error) {
    throw problem(await causeOf(error instanceof Error ? error.name : '', wanted), failureOf(error).message);
  }
};

export const release = (stream: MediaStream | null): void => stream?.getTracks().forEach((track) => track.stop());
