// Each job is a run of the DAG in `dags/job.py`.
const { execFileSync } = require('node:child_process');
const { TOKEN, main, run, send } = require('../client.js');

const api = async (path, token, body) =>
  (await send(`/api/v2${path}`, { Authorization: `Bearer ${token}` }, body)).json();

main({
  async 'set-up'() {
    // As the guide to moving describes it for the files of a shared volume.
    const dags = execFileSync('tar', ['-C', `${__dirname}/dags`, '-c', '.']);
    run('airflow/web', ['tar', '-C', '/opt/airflow/dags', '-x', '--strip-components=1'], dags);
    const token = (await (await send('/auth/token')).json()).access_token;
    await api('/variables', token, { key: 'folder', value: '/opt/airflow/results' });
    return token;
  },
  async submit(number) {
    await api('/dags/job/dagRuns', TOKEN, { dag_run_id: String(number), logical_date: null });
  },
  count: async () => (await api('/dags/job/dagRuns?state=success', TOKEN)).total_entries,
});
