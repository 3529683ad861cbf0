const mebibyte = 1024 * 1024;
/** Units of sizes, in bytes. */
export const sizeUnits = {
  B: 1,
  KiB: 1024,
  MiB: mebibyte,
  GiB: 1024 * mebibyte,
  TiB: 1024 * 1024 * mebibyte,
  MB: 1e6,
  GB: 1e9,
  TB: 1e12,
} as const;
