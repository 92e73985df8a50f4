"""Two dependent jobs through RQ."""

import os

from redis import Redis
from rq import Queue, Worker

redis = Redis.from_url(os.environ["REDIS_URL"])
queue = Queue(connection=redis)
first = queue.enqueue("operator.add", 1, 2)
second = queue.enqueue("operator.mul", 2, 4, depends_on=first)
worker = Worker([queue], connection=redis)
worker.work(burst=True)
assert [job.return_value(refresh=True) for job in (first, second)] == [3, 8]
assert worker.ip_address.startswith("127.0.0.1:"), worker.ip_address
