-- 100 invoices with 5 lines for each of 1,000 customers, and the access rule for PostGraphile.
set search_path = bench;
insert into customer (id, email) select gen_random_uuid(), n::text from generate_series(1, 999) n;
insert into invoice (id, note, customer_id)
select ('00' || substr(md5(c.id::text || n), 3))::uuid, 'invoice number ' || n, c.id
from customer c, generate_series(1, 100) n order by c.id;
insert into line (id, quantity, invoice_id)
select gen_random_uuid(), n, i.id from invoice i, generate_series(1, 5) n order by i.id;

alter table invoice alter id set default ('ff' || substr(md5(random()::text), 3))::uuid;
alter table invoice alter customer_id set default current_setting('jwt.claims.sub')::uuid;
create role customer;
grant usage on schema bench to customer;
grant select, insert on invoice, line to customer;
alter table invoice enable row level security;
create policy own on invoice using (customer_id = (select current_setting('jwt.claims.sub')::uuid));
analyze;
