"""A custom script. The server stores it among the shared files, and the workers load it from there."""

import time

from django.conf import settings
from extras.scripts import Script


class Job(Script):
    def run(self, site, commit):
        time.sleep(5)
        with open(f"{settings.MEDIA_ROOT}/job-{site['name']}", "a") as file:
            print(site["name"], file=file)
