const scheme = 'data-mantine-color-scheme';

/** Paper is white, whatever the screen's theme. The rest of printing is in styles.css. */
export function printInLight(): void {
  const root = document.documentElement;
  let onScreen: string | null = null;
  window.addEventListener('beforeprint', () => {
    onScreen ??= root.getAttribute(scheme);
    root.setAttribute(scheme, 'light');
  });
  window.addEventListener('afterprint', () => {
    if (onScreen !== null) root.setAttribute(scheme, onScreen);
    onScreen = null;
  });
}
