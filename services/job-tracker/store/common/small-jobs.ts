/** Maximum size of a job that is read together with its ready row. */
export const smallJobBytes = 4_096;
