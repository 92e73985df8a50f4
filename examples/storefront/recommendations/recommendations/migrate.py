"""Creates the table of purchases. Orlop runs this once before the pods of each revision start."""

import os

import psycopg

SCHEMA = """
create schema if not exists recommendations;
create table if not exists recommendations.purchases (
    order_id uuid not null,
    product_id uuid not null,
    primary key (order_id, product_id)
);
create index if not exists by_product on recommendations.purchases (product_id, order_id);
"""

with psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=10) as connection:
    connection.execute(SCHEMA)
