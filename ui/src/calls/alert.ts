// Makes a call noticed: a tone, and a notification if the user looks elsewhere.
import { ringsHidden } from './recent.ts';

/** A tone lasts a second, and comes this often, in seconds. */
const EVERY = 3;
/** An offer rings for two minutes at most. */
const TONES = 40;

/** A browser stays silent until its user has clicked somewhere in the page. */
const tone = (): (() => void) => {
  if (!('AudioContext' in globalThis) || navigator.userActivation?.hasBeenActive === false) return () => undefined;
  const sound = new AudioContext();
  const source = new OscillatorNode(sound, { frequency: 440 });
  const volume = new GainNode(sound, { gain: 0 });
  // All tones are planned at once, because a hidden tab has slow timers.
  for (let at = 0; at < TONES * EVERY; at += EVERY) {
    volume.gain.setTargetAtTime(0.15, at, 0.02);
    volume.gain.setTargetAtTime(0, at + 1, 0.02);
  }
  source.connect(volume).connect(sound.destination);
  source.start();
  return () => void sound.close();
};

const notify = (title: string, tag: string): Notification | null => {
  const isUnseen = document.visibilityState !== 'visible' || !document.hasFocus();
  if (!isUnseen || !ringsHidden.value || globalThis.Notification?.permission !== 'granted') return null;
  try {
    const note = new Notification(title, { tag, requireInteraction: true });
    note.addEventListener('click', () => focus());
    return note;
  } catch {
    // Browsers on phones show none for a page.
    return null;
  }
};

/** Returns what ends it. */
export const alertOf = (title: string, id: string): (() => void) => {
  const endTone = tone();
  const note = notify(title, id);
  return () => {
    endTone();
    note?.close();
  };
};
