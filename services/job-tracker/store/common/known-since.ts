/**
 * Removal by size spares ids that are younger than a minute. A later bound was noted by a clock that was ahead, so it
 * counts as this old, and the store never refuses new ids.
 */
export const youngestForgottenMs = 30_000;
