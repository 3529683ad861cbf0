-- A schedule is replaced when its last time that has come is answered. Additive: trackers of the former release do not ask it
-- to wait. This file is frozen: changes come as further numbered files.

ALTER TYPE lts.enrolling ADD ATTRIBUTE waits boolean;
