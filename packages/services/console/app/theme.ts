/** Sets the chosen theme before the first paint. The page loads this small file before everything else. */
try {
  document.documentElement.dataset['theme'] = localStorage.getItem('theme') ?? ''
} catch {
  // The browser stores nothing, so the system's theme counts.
}
