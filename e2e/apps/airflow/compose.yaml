# Airflow with Celery: the API, the scheduler, the reader of the DAGs, and workers.
name: airflow

x-airflow: &airflow
  image: orlop.dev/fixture-airflow:1
  user: "50000:0"
  restart: always
  environment:
    AIRFLOW__CORE__EXECUTOR: CeleryExecutor
    AIRFLOW__CORE__EXECUTION_API_SERVER_URL: http://web:8080/execution/
    AIRFLOW__CORE__FERNET_KEY: YS1rZXktZm9yLXZhcmlhYmxlcy1pbi10ZXN0cy0xMjM=
    AIRFLOW__CORE__LOAD_EXAMPLES: "false"
    AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: "true"
    AIRFLOW__API_AUTH__JWT_SECRET: a-key-for-the-tokens-of-users-and-of-tasks-with-at-least-64-bytes
    AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: postgresql+psycopg2://airflow:only-for-compose@postgres/airflow
    AIRFLOW__CELERY__RESULT_BACKEND: db+postgresql://airflow:only-for-compose@postgres/airflow
    AIRFLOW__CELERY__BROKER_URL: redis://redis:6379/0
    AIRFLOW__DAG_PROCESSOR__REFRESH_INTERVAL: "10"
    # The default of five seconds is too short on two busy cores.
    AIRFLOW__WORKERS__EXECUTION_API_TIMEOUT: "60"
  volumes:
    - ./dags:/opt/airflow/dags
    - logs:/opt/airflow/logs
    - results:/opt/airflow/results
  depends_on:
    init: { condition: service_completed_successfully }

services:
  postgres:
    image: postgres:17
    environment: { POSTGRES_USER: airflow, POSTGRES_PASSWORD: only-for-compose }
    volumes: ["database:/var/lib/postgresql/data"]
  redis:
    image: redis:7
  init:
    <<: *airflow
    command: db migrate
    restart: "no"
    depends_on: [postgres]
  web:
    <<: *airflow
    command: api-server
    ports: ["8080:8080"]
    healthcheck:
      test: curl --fail http://localhost:8080/api/v2/monitor/health
  scheduler:
    <<: *airflow
    command: scheduler
  dag-processor:
    <<: *airflow
    command: dag-processor
  worker:
    <<: *airflow
    command: celery worker --concurrency 2
    deploy: { replicas: 2 }

volumes: { database: {}, logs: {}, results: {} }
