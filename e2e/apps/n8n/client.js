// A webhook starts a workflow, which waits a little and writes a file. The webhook has a password, which n8n
// keeps encrypted in its database.
const { TOKEN, main, send } = require('../client.js');

const PASSWORD = { name: 'X-Password', value: 'for-the-webhook' };

function workflow(credential) {
  const node = (name, typeVersion, parameters) => ({
    name,
    type: `n8n-nodes-base.${name}`,
    typeVersion,
    parameters,
    position: [0, 0],
  });
  const nodes = [
    {
      ...node('webhook', 2, { httpMethod: 'POST', path: 'job', authentication: 'headerAuth', options: {} }),
      webhookId: 'job',
      credentials: { httpHeaderAuth: { id: credential.id, name: credential.name } },
    },
    node('wait', 1.1, { amount: 5, unit: 'seconds' }),
    node('convertToFile', 1.1, { operation: 'toText', sourceProperty: 'body.line', options: {} }),
    node('readWriteFile', 1, {
      operation: 'write',
      fileName: "=/home/node/.n8n-files/job-{{ $('webhook').item.json.body.number }}",
      options: { append: true },
    }),
  ];
  const links = nodes
    .slice(1)
    .map((next, index) => [nodes[index].name, { main: [[{ node: next.name, type: 'main', index: 0 }]] }]);
  return { name: 'job', nodes, connections: Object.fromEntries(links), settings: {} };
}

const data = async (path, token, body) => (await (await send(path, { Cookie: token }, body)).json()).data;

main({
  async 'set-up'() {
    const owner = {
      email: 'owner@example.com',
      firstName: 'Test',
      lastName: 'Owner',
      password: 'Only4tests',
    };
    const token = (await send('/rest/owner/setup', {}, owner)).headers.getSetCookie()[0].split(';')[0];
    const credential = await data('/rest/credentials', token, {
      name: 'webhook',
      type: 'httpHeaderAuth',
      data: PASSWORD,
    });
    const { id, versionId } = await data('/rest/workflows', token, workflow(credential));
    await data(`/rest/workflows/${id}/activate`, token, { versionId });
    return token;
  },
  async submit(number) {
    await send('/webhook/job', { [PASSWORD.name]: PASSWORD.value }, { number, line: `${number}\n` });
  },
  async count() {
    const filter = encodeURIComponent(JSON.stringify({ status: ['success'] }));
    return (await data(`/rest/executions?filter=${filter}`, TOKEN)).count;
  },
});
