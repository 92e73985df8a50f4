"""The settings of NetBox, from the variables in `compose.yaml`."""

from os import environ

ALLOWED_HOSTS = ["*"]
SECRET_KEY = environ["SECRET_KEY"]
API_TOKEN_PEPPERS = {1: SECRET_KEY}
DATABASES = {"default": {key: environ[f"DB_{key}"] for key in ["HOST", "NAME", "USER", "PASSWORD"]}}
REDIS = {
    use: {"HOST": environ[f"{start}_HOST"], "PASSWORD": environ[f"{start}_PASSWORD"]}
    for use, start in [("tasks", "REDIS"), ("caching", "REDIS_CACHE")]
}

# None of these may call NetBox's own servers.
ISOLATED_DEPLOYMENT = True
CENSUS_REPORTING_ENABLED = False
