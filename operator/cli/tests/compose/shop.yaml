name: shop
x-program: &program
  image: acme/shop:${TAG:-1}
  user: "1000:0"
  restart: always
  environment:
    DATABASE_URL: postgres://shop:${DB_PASSWORD}@db/shop
    RESULTS: db+postgresql://shop:${DB_PASSWORD}@db:5432/shop
    REDIS_URL: redis://redis:6379/1
    CELERY_BROKER_URL: redis://redis:6379/2
    SECRET_KEY: ${SECRET_KEY:?}
    SEARCH: http://search_engine:7700
    DEBUG: no
  volumes: [media:/app/media]
  depends_on:
    migrate: {condition: service_completed_successfully}
services:
  web:
    <<: *program
    ports: ["80:8000", "53:53/udp"]
    healthcheck: {test: "curl -f http://localhost:8000/health || exit 1", timeout: 5s}
    deploy:
      replicas: 2
      resources: {limits: {memory: 512m, pids: 100}}
  worker:
    <<: *program
    command: celery -A shop worker -Q mails,reports --concurrency=4
    stop_grace_period: 2m
  beat:
    <<: *program
    command: [celery, -A, shop, beat]
  migrate:
    depends_on: [db]
    <<: *program
    command: ./manage.py migrate
  search_engine:
    image: acme/search:2
    command: ["--master-key", "word-of-search", "--motto", "costs $$(5)"]
    environment: [STORE_HOST=redis, STORE_TYPE=redis, PGHOST=db, PGUSER=shop, PGDATABASE=shop]
    volumes: [{type: volume, source: index, target: /index}, ./search.conf:/etc/search.conf, /var/run/docker.sock:/docker]
    cap_add: [IPC_LOCK]
  db:
    image: postgres:16
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: $DB_PASSWORD}
    volumes: [data:/var/lib/postgresql/data]
  redis: {image: "redis:7-alpine"}
  debugger: {image: acme/debug, profiles: [debug]}
volumes: {data: {}, media: {}, index: {}}
