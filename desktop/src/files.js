// Runs in the page before its own script. files.rs says why.
addEventListener('click', ({ target }) => {
  if (target.webkitdirectory) target.accept = 'inode/directory';
}, true);

globalThis.wizefsDrop = (x, y) => {
  const target = document.elementFromPoint(x, y);
  const input = Object.assign(document.createElement('input'), { type: 'file', multiple: true, webkitdirectory: true });
  input.addEventListener('change', () => {
    const drop = new Event('drop', { bubbles: true, cancelable: true });
    target?.dispatchEvent(Object.assign(drop, { dataTransfer: { files: input.files, items: [] } }));
  });
  // This keeps the field alive until its files have come.
  globalThis.wizefsDrop.input = input;
  input.click();
};

// WebKit applies the page's policy to its own viewer, which then stays empty.
Object.defineProperty(navigator, 'pdfViewerEnabled', { value: false });
