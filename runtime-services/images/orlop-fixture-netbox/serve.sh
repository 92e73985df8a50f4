#!/bin/sh
exec python3 -m gunicorn --bind 0.0.0.0:8080 --threads 4 --timeout 120 netbox.wsgi
