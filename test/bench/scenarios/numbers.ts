import { median } from '../frame/statistics.ts';

export const whole = (value: number): string => Math.round(value).toLocaleString('en-US');
export const decimals = (value: number): string =>
  value.toLocaleString('en-US', { minimumFractionDigits: 2, maximumFractionDigits: 2 });
export const ratio = (above: number, below: number): string => `${(above / below).toFixed(2)} x`;

/** Returns the median and the range of the ratios of two figures, round by round. */
export function ratioRange(above: readonly number[], below: readonly number[]): string {
  const ratios = above.map((each, round) => each / (below[round] ?? Number.NaN));
  return `${decimals(median(ratios))} x (${decimals(Math.min(...ratios))} to ${decimals(Math.max(...ratios))})`;
}
