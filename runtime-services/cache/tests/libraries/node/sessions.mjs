// An Express application that counts the visits of each user in a session.

import { RedisStore } from "connect-redis";
import express from "express";
import session from "express-session";
import { createClient } from "redis";

const client = await createClient({ url: process.env.REDIS_URL }).connect();
const app = express();
app.use(
  session({
    store: new RedisStore({ client }),
    secret: process.env.SESSION_SECRET,
    resave: false,
    saveUninitialized: false,
    // Each request renews the cookie and the key.
    rolling: true,
    cookie: { maxAge: 30 * 60 * 1000 },
  }),
);
app.get("/visit", (request, response) => {
  request.session.visits = (request.session.visits ?? 0) + 1;
  response.json(request.session.visits);
});
app.get("/visits", (request, response) => response.json(request.session.visits ?? 0));

const server = app.listen(process.env.PORT, "127.0.0.1", () => {
  console.log(`127.0.0.1:${server.address().port}`);
});
