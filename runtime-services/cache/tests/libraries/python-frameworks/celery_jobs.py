"""A chord through Celery, with the cache as broker and as result backend."""

import os
import subprocess
import sys

from celery import Celery, chord

app = Celery("celery_jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


@app.task(name="total")
def total(numbers: list[int]) -> int:
    return sum(numbers)


if __name__ == "__main__":
    worker = subprocess.Popen([sys.executable, "-m", "celery", "-A", "celery_jobs", "worker"])
    try:
        assert chord([total.s([1, 2]), total.s([4])])(total.s()).get(timeout=60) == 7
        assert len(app.control.ping(timeout=5, limit=1)) == 1
    finally:
        worker.terminate()
        worker.wait(60)
