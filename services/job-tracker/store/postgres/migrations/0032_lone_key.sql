-- Both get a further argument. Only functions call them, and those are replaced in the same transaction.
DROP FUNCTION IF EXISTS lts.promote(bigint, int, bigint, int, bigint);
DROP FUNCTION IF EXISTS lts.give_turns(bigint, int, bigint, bigint);
