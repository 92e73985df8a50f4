-- Makes sure that the database is empty. `orlop.replace` says whether its content may be deleted for that.
DO $$
DECLARE
    owners name[] := ARRAY(SELECT DISTINCT rolname FROM pg_tables JOIN pg_roles ON rolname = tableowner WHERE NOT rolsuper);
    others name[] := array_remove(owners, current_user);
    -- `DROP OWNED` also takes back the memberships that this user has granted, which are not part of the database.
    statements text[] := ARRAY(
        SELECT format('GRANT %s TO %s WITH ADMIN %s, INHERIT %s, SET %s',
            roleid::regrole, member::regrole, admin_option::text, inherit_option::text, set_option::text)
        FROM pg_auth_members WHERE grantor = current_user::regrole
    ) || ARRAY(
        -- The language of searches belongs to the locale of the database.
        SELECT format('ALTER DATABASE %I RESET %I', datname, split_part(setting, '=', 1))
        FROM pg_db_role_setting JOIN pg_database ON oid = setdatabase, unnest(setconfig) AS setting
        WHERE datname = current_database() AND setrole = 0 AND setting NOT LIKE 'default_text_search_config=%'
    );
BEGIN
    IF others <> '{}' THEN
        RAISE 'the database has tables of the roles %: run `REASSIGN OWNED BY role TO app` for each', others;
    ELSIF current_setting('orlop.replace')::boolean THEN
        DROP OWNED BY current_user CASCADE;
        CREATE SCHEMA IF NOT EXISTS public;
        EXECUTE array_to_string(statements, ';');
    ELSIF owners <> '{}' THEN
        RAISE 'the database has tables: `--replace` deletes them if the import succeeds';
    END IF;
END $$;
