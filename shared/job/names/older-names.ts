/* The names that releases up to 0.24.0 accept. */

export const olderTaskIdForm: RegExp = /^[A-Za-z0-9._:/@+=,-](?:[A-Za-z0-9._:/@+=, -]{0,126}[A-Za-z0-9._:/@+=,-])?$/;
export const olderSignalForm: RegExp = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
export const olderStepForm: RegExp = /^[A-Za-z0-9._-]{1,64}$/;

/** Returns the pattern of the names that are not empty, and not of an older form. */
export function otherThan(olderForm: RegExp): RegExp {
  return new RegExp(`^(?!${olderForm.source}).`, 's');
}
