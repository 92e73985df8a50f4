
SET client_min_messages = error;
SET search_path = public;
-- A declared extension has ended with its schema, if an earlier dump had moved it out of `public`.
DO $$ BEGIN
    EXECUTE array_to_string(ARRAY(
        SELECT format('CREATE EXTENSION IF NOT EXISTS %I CASCADE', name) FROM pg_available_extensions
        WHERE strpos(current_setting('extwlist.extensions', true), '"' || name || '"') > 0
    ), ';');
END $$;
-- Without statistics, the first queries would get bad plans.
ANALYZE;
COMMIT;
