/** Sets the chosen theme before the first paint. The page loads this small file before everything else. */
try {
  document.documentElement.dataset['theme'] = localStorage.getItem('theme') ?? ''
} catch {
  // Storage is unavailable, so the system theme applies.
}
