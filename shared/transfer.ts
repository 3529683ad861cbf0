/** Size up to which copying a buffer to another thread is quicker than transferring it. */
const maxCopiedBytes = 4_096;

/** Returns the transfer list for a message with these arrays, whose buffers nothing else may use. */
export function transferList(...arrays: readonly ArrayBufferView[]): ArrayBuffer[] {
  return arrays.filter(({ byteLength }) => byteLength > maxCopiedBytes).map(({ buffer }) => buffer as ArrayBuffer);
}
