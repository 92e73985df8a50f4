# In examples/storefront: docker build --tag storefront-recommendations recommendations
FROM python:3.15-slim
COPY requirements.txt /tmp
RUN pip install --no-cache-dir --requirement /tmp/requirements.txt
COPY recommendations /app/recommendations
ENV PYTHONPATH=/app
USER 1000
CMD ["python3", "-m", "uvicorn", "recommendations.app:app", "--host=0.0.0.0", "--port=3000", "--no-access-log"]
