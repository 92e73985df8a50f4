// The four requests, written by hand with Express and prepared statements of `pg`.
import express from 'express';
import pg from 'pg';
import { subject } from './token.mjs';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, max: 10 });
const common = 'id, created_at as "createdAt", updated_at as "updatedAt", version::int';
const columns = `${common}, note, customer_id as customer`;
const lines = `(select json_agg(l) from (select ${common}, quantity, invoice_id as invoice
  from bench.line where invoice_id = i.id order by id) l) as lines`;
const query = async (name, text, values) => (await pool.query({ name, text, values })).rows;

const app = express();
app.get('/invoices/:id', async (request, response) => {
  const text = `select ${columns} from bench.invoice where id = $1 and customer_id = $2`;
  const [row] = await query('row', text, [request.params.id, await subject(request)]);
  if (row) response.json(row);
  else response.sendStatus(404);
});
app.get('/invoices', async (request, response) => {
  const { include, limit } = request.query;
  const text = `select ${columns}${include ? `, ${lines}` : ''}
    from bench.invoice i where customer_id = $1 order by id limit $2`;
  response.json({ items: await query(include ? 'nested' : 'list', text, [await subject(request), limit]) });
});
app.post('/invoices', express.json(), async (request, response) => {
  const text = `insert into bench.invoice (note, customer_id) values ($1, $2) returning ${columns}`;
  const [row] = await query('write', text, [request.body.note, await subject(request)]);
  response.status(201).json(row);
});
app.listen(process.env.PORT, '127.0.0.1');
