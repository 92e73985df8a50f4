"""The routes: Orlop's workers post the stream of purchases, and the API asks for a field of GraphQL."""

import json
import logging
import os
from uuid import UUID

from fastapi import FastAPI
from psycopg_pool import ConnectionPool
from pydantic import BaseModel
from redis import Redis, RedisError

# The ids of orders grow with time. Only the newest ones count, so the query does not get slower.
BOUGHT_TOGETHER = """
select other.product_id
from (select order_id from recommendations.purchases where product_id = %(product)s
      order by order_id desc limit 1000) as recent
join recommendations.purchases as other using (order_id)
where other.product_id <> %(product)s
group by other.product_id order by count(*) desc, other.product_id limit 4
"""
CACHE_SECONDS = 30

app = FastAPI(openapi_url=None)
# The check and the time limits replace the connections to a primary that has failed.
database = ConnectionPool(
    os.environ["DATABASE_URL"],
    kwargs={"autocommit": True, "connect_timeout": 2, "tcp_user_timeout": 3000},
    check=ConnectionPool.check_connection,
    min_size=2,
    timeout=10,
    open=True,
)
# The keys `related:` have a near cache, so the proxy answers most reads from its own memory.
cache = Redis.from_url(os.environ["REDIS_URL"], socket_timeout=0.5)


class Purchase(BaseModel):
    order: UUID
    product: UUID


class Event(BaseModel):
    data: Purchase


class Product(BaseModel):
    id: UUID


class Products(BaseModel):
    objects: list[Product]


@app.get("/healthz")
def health() -> str:
    return "ok"


@app.post("/purchases", status_code=204)
def record(event: Event) -> None:
    """A record of Kafka can come twice, and is stored once."""
    with database.connection() as connection:
        connection.execute(
            "insert into recommendations.purchases values (%s, %s) on conflict do nothing",
            (event.data.order, event.data.product),
        )


@app.post("/related")
def related(products: Products) -> dict[str, list[list[dict[str, str]]]]:
    return {"values": [[{"product": other} for other in cached(it.id)] for it in products.objects]}


def cached(product: UUID) -> list[str]:
    key = f"related:{product}"
    try:
        if isinstance(stored := cache.get(key), bytes):
            return list(json.loads(stored))
        others = bought_together(product)
        cache.set(key, json.dumps(others), ex=CACHE_SECONDS)
        return others
    except RedisError as error:
        logging.warning("the cache has failed, so the database answers: %s", error)
        return bought_together(product)


def bought_together(product: UUID) -> list[str]:
    with database.connection() as connection:
        return [str(other) for (other,) in connection.execute(BOUGHT_TOGETHER, {"product": product})]
