// What the clients of all applications share. `stories/applications.rs` runs each of them like this:
//
//   client.js set-up           does what a user does once, and prints a token
//   client.js submit NUMBER    asks for a job, which adds its number to the file `job-NUMBER`
//   client.js count            prints how many jobs have succeeded, according to the application's database
//
// EDGE has the address of the application, NAMESPACE its namespace, and TOKEN what `set-up` has printed.
const { execFileSync } = require('node:child_process');

const { EDGE, NAMESPACE, TOKEN } = process.env;
/** The first request of a process loads most of the application, on a busy machine. */
const TIMEOUT_MILLIS = 120_000;

/** A request with a body is a POST. Anything but a success is an error. */
async function send(path, headers = {}, body = undefined) {
  const isJson = body !== undefined && !(body instanceof FormData);
  const response = await fetch(`http://${EDGE}${path}`, {
    method: body ? 'POST' : 'GET',
    headers: isJson ? { ...headers, 'Content-Type': 'application/json' } : headers,
    body: isJson ? JSON.stringify(body) : body,
    signal: AbortSignal.timeout(TIMEOUT_MILLIS),
  });
  if (!response.ok) throw new Error(`${path} answers ${response.status}: ${await response.text()}`);
  return response;
}

/** Runs a command in a new pod of a component. */
function run(component, command, input = '') {
  return execFileSync('orlop', ['run', component, '-n', NAMESPACE, '--', ...command], { input });
}

async function main(verbs) {
  const [verb, number] = process.argv.slice(2);
  console.log((await verbs[verb](Number(number))) ?? '');
}

module.exports = { TOKEN, main, run, send };
