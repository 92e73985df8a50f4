// Requests from the browser and from the server.

export class HttpError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

const isServer = typeof window === 'undefined';
const ATTEMPTS = 4;
/** The server is close to the API, and a browser may be on a slow network. */
const ATTEMPT_MILLIS = isServer ? 4000 : 10_000;

/** Sends JSON, and tries again after a failure of the network or a server. So a request must be repeatable. */
export async function request<T>(method: string, path: string, body?: unknown, headers = {}): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      const response = await fetch(`${isServer ? process.env.API_URL : ''}${path}`, {
        method,
        headers: { 'content-type': 'application/json', ...headers },
        body: JSON.stringify(body),
        signal: AbortSignal.timeout(ATTEMPT_MILLIS),
      });
      const isJson = response.headers.get('content-type')?.includes('json');
      const answer = isJson ? await response.json() : {};
      if (response.ok) return answer;
      throw new HttpError(
        response.status,
        answer.errors?.[0]?.detail ?? answer.detail ?? 'Please try again later.',
      );
    } catch (error) {
      if (error instanceof HttpError && error.status < 500) throw error;
      if (attempt === ATTEMPTS)
        throw new Error('The shop does not answer. Please try again.', { cause: error });
      await new Promise((resolve) => setTimeout(resolve, 250 * attempt));
    }
  }
}

/** A field of another service is null if that service fails. A page then does without it. */
export async function graphql<T>(query: string, variables: object = {}, headers = {}): Promise<T> {
  type Answer = { data?: T; errors?: { message: string; extensions?: { code: string } }[] };
  const accept = 'application/graphql-response+json';
  const { data, errors } = await request<Answer>(
    'POST',
    '/api/graphql',
    { query, variables },
    { accept, ...headers },
  );
  const error = errors?.find(({ extensions }) => extensions?.code !== 'SERVICE_FAILED');
  if (error || !data) throw new Error(error?.message ?? 'The shop has sent no data.');
  return data;
}
