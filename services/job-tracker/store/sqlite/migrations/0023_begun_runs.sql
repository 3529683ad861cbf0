-- A run between two workers keeps its place; see NextAttempt in transitions.ts.
ALTER TABLE run_state ADD COLUMN is_handed_over INTEGER NOT NULL DEFAULT 0;

-- Time beyond which no replacement postpones the task.
ALTER TABLE run_state ADD COLUMN due_by INTEGER;
