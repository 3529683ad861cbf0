-- Where the store was copied to, for people; NULL: it was not. No tracker works on it then: its jobs would run twice.
ALTER TABLE meta ADD COLUMN copied_to TEXT;
