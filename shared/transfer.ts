/** Size up to which copying a buffer to another thread is quicker than transferring it. */
const copiedBytes = 4_096;

/** Returns the transfer list for a message with these arrays, whose buffers nothing else may use. */
export function transferList(...arrays: readonly ArrayBufferView[]): ArrayBuffer[] {
  return arrays.filter(({ byteLength }) => byteLength > copiedBytes).map(({ buffer }) => buffer as ArrayBuffer);
}
