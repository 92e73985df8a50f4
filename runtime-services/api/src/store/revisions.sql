-- The declared tables of each revision. A process holds a shared advisory lock on the key of its revision.
create table orlop_revisions (key bigint primary key, declared jsonb not null);

-- The revisions that run. Only the primary knows the locks, so there are none on a standby.
create or replace function orlop_running() returns table (key bigint, declared jsonb)
language sql set search_path from current as $$
    select key, declared from orlop_revisions
    where key in (
        select (classid::bigint << 32) | objid::bigint from pg_locks
        where locktype = 'advisory' and objsubid = 1 and granted
            and database = (select oid from pg_database where datname = current_database()))
$$;

-- What the API has created and no running revision declares, with the statements that drop it, in a
-- possible order. While no revision runs, nothing counts as unused.
create or replace function orlop_unused() returns table (kind text, name text, statement text)
language sql set search_path from current as $$
    with running as materialized (
        select declared->'tables' as tables, declared#>>'{trigger,name}' as trigger from orlop_running()
    ), own as (
        select c.oid, relname::text, format('%I.%I', current_schema(), relname) as qualified, t.value as recorded,
            exists (select from running where tables ? relname) as is_used
        from orlop_catalogue, jsonb_each(orlop_catalogue.recorded->'tables') t
        join pg_class c on relname = t.key and relnamespace = (select oid from pg_namespace where nspname = current_schema())
        where exists (select from running)
    ), columns as (
        select own.*, attname::text, attnum from own join pg_attribute on attrelid = own.oid
        where recorded->'columns' ? attname
            and not exists (select from running where tables->relname->'columns' ? attname)
    )
    select kind, name, statement from (
        select 1, 'foreign key', conname::text, format('alter table %s drop constraint if exists %I', qualified, conname)
        from columns join pg_constraint on conrelid = columns.oid and contype = 'f' and conkey = array[attnum]
        -- A name that would be too long ends with a hash.
        where conname = concat(relname, '_', attname, '_fkey') or length(conname) = 63
        union all
        select 2, 'index', i.relname::text, format('drop index concurrently if exists %I.%I', current_schema(), i.relname)
        from own join pg_index on indrelid = own.oid join pg_class i on i.oid = indexrelid
        where is_used and recorded->'indexes' ? i.relname
            and not exists (select from running where tables->own.relname->'indexes' ? i.relname)
        union all
        select 2, 'trigger', tgname::text, format('drop trigger %I on %s', tgname, qualified)
        from own join pg_trigger on tgrelid = own.oid
        where is_used and starts_with(tgname, 'orlop_unverify_') and not exists (select from running where trigger = tgname)
        union all
        select 3, 'column', concat(relname, '.', attname), format('alter table %s drop column %I', qualified, attname)
        from columns where is_used
        union all
        select 4, 'table', relname, format('drop table %s', qualified) from own where not is_used
    ) as unused (position, kind, name, statement)
    order by position, name
$$;
