/** Makes the browser ask before it leaves or reloads the page, until this work of the page has ended. */
export async function keepingPage<T>(work: () => Promise<T>): Promise<T> {
  const ended = new AbortController();
  addEventListener('beforeunload', (event) => event.preventDefault(), { signal: ended.signal });
  try {
    return await work();
  } finally {
    ended.abort();
  }
}
