-- Returns the first of the two numbers that a transition has for owed results. Each value of lts.commits stands for 8,192
-- numbers, and a commit has at most 4,095 transitions. One that owes more results draws further values.
CREATE FUNCTION own.owed_number(p_ord int) RETURNS bigint LANGUAGE sql AS $$ SELECT currval('lts.commits') * 8192 + 2 * p_ord $$;
