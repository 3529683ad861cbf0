/** Settings of PostgreSQL that let a confirmed commit survive a crash of the server. */
export const durabilitySettings = ['fsync', 'full_page_writes', 'synchronous_commit'] as const;

/** The name of one such setting. */
export type DurabilitySetting = (typeof durabilitySettings)[number];
