"""One task without retries, so that an interrupted one fails its run."""

import time

from airflow.sdk import Variable, dag, task


@dag(is_paused_upon_creation=False)
def job():
    @task
    def write(run_id=None):
        time.sleep(5)
        # Airflow keeps variables encrypted in its database.
        with open(f"{Variable.get('folder')}/job-{run_id}", "a") as file:
            print(run_id, file=file)

    write()


job()
