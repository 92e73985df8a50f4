// A rule runs the script in `job.py` for each new site. NetBox would refuse a direct request for a script while
// no worker runs.
const { openAsBlob } = require('node:fs');
const { TOKEN, main, run, send } = require('../client.js');

const api = async (path, token, body) =>
  (await send(`/api${path}`, { Authorization: `Bearer ${token}` }, body)).json();

main({
  async 'set-up'() {
    const user = { username: 'admin', password: 'only-for-tests' };
    const create = ['./manage.py', 'createsuperuser', '--no-input', '--username', user.username, '--email='];
    run('netbox/web', ['env', `DJANGO_SUPERUSER_PASSWORD=${user.password}`, ...create]);
    const provided = await (await send('/api/users/tokens/provision/', {}, user)).json();
    const token = `nbt_${provided.key}.${provided.token}`;
    const form = new FormData();
    form.set('file', await openAsBlob(`${__dirname}/job.py`), 'job.py');
    await api('/extras/scripts/upload/', token, form);
    await api('/extras/event-rules/', token, {
      name: 'job',
      object_types: ['dcim.site'],
      event_types: ['object_created'],
      action_type: 'script',
      action_object_type: 'extras.script',
      action_object_id: (await api('/extras/scripts/job.Job/', token)).id,
    });
    return token;
  },
  async submit(number) {
    await api('/dcim/sites/', TOKEN, { name: String(number), slug: `site-${number}` });
  },
  count: async () => (await api('/core/jobs/?name=Job&status=completed&brief=true', TOKEN)).count,
});
