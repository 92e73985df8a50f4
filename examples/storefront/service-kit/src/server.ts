import express, { type ErrorRequestHandler, type Router } from 'express';
import { ZodError } from 'zod';
import { log, traceRequests } from './trace';

/** A failure whose message the client may read. */
export class HttpError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** A variable of the environment. Orlop sets those of the components in `uses`, such as `API_URL`. */
export function setting(name: string): string {
  const value = process.env[name];
  if (!value) throw new Error(`the variable ${name} is not set`);
  return value;
}

/** Serves the routes until SIGTERM, and then finishes the open requests. */
export function serve(...routers: Router[]): void {
  const server = express()
    .disable('x-powered-by')
    .get('/healthz', (_request, response) => void response.send('ok'))
    .use(traceRequests, express.json(), routers, reportError)
    .listen(Number(process.env.PORT ?? 3000), (error) => {
      if (error) throw error;
    });
  process.on('SIGTERM', () => server.close(() => process.exit()));
}

/** Answers in the format of Orlop's API, so that the frontend has one way to read an error. */
const reportError: ErrorRequestHandler = (error: Error & { status?: number }, _request, response, _next) => {
  const answer = (status: number, detail: string) => void response.status(status).json({ status, detail });
  if (error instanceof ZodError) return answer(422, error.issues.map((issue) => issue.message).join(' '));
  if (error.status && error.status < 500) return answer(error.status, error.message);
  log('error', 'a request has failed', { error: error.stack, cause: error.cause && String(error.cause) });
  answer(error.status ?? 500, 'The shop is not available. Please try again.');
};
