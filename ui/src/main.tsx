import { render } from 'preact';
import { App, Closed } from './app.tsx';
import { followCalls } from './calls/recent.ts';
import { followNode } from './live.ts';
import { followAddress } from './route.ts';
import { access, begin, notice } from './session.ts';
import { applyScheme } from './settings.ts';
import { language } from './texts.ts';

document.documentElement.lang = language;
applyScheme();
// While a sign-in is needed, the screen leaves the document, and keeps its state.
const [screen, door] = [document.createElement('div'), document.createElement('div')];
screen.id = 'app';
door.id = 'app';
access.subscribe((now) => {
  const place = now === 'open' ? screen : door;
  if (place.isConnected) return;
  document.body.replaceChildren(place);
  // A dialog that has left the document is no longer modal.
  for (const dialog of place.querySelectorAll('dialog')) {
    dialog.close();
    dialog.showModal();
  }
});

const RETRY_INTERVAL = 2000;

const start = async (): Promise<void> => {
  try {
    await begin();
  } catch (error) {
    notice(error);
    setTimeout(start, RETRY_INTERVAL);
    return;
  }
  followAddress();
  followNode();
  followCalls();
};

// A new link in an open page, as the desktop's window sends it: the page stays where it is.
addEventListener('hashchange', ({ oldURL }) => {
  if (location.hash.startsWith('#ticket=')) begin(new URL(oldURL).hash).catch(notice);
});

void start();
render(<App />, screen);
render(<Closed />, door);
