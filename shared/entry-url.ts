/** Takes the URL of a compiled module from which a thread or process starts. Returns that of its source if this process runs the source. */
export function entryUrl(compiled: URL): URL {
  return import.meta.url.endsWith('.ts') ? new URL(compiled.href.replace(/\.js$/, '.ts')) : compiled;
}
