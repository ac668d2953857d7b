/**
 * The JavaScript client behind a faulty gateway. Node and the three browsers run this same module,
 * which the tests copy next to the tutorial's page. `faulty-gateway.ts` describes the gateways.
 */

import { connect, OutcomeUnknownError } from './outvote-client.js';
import { app, cluster } from './types.js';

const FAULTS = ['lies', 'stalls', 'dies', 'withholds'];
/** Every genuine message starts with "true", which the lying gateway changes. */
const TEXTS = ['start', ...FAULTS, 'tab 1', 'tab 2', 'unconfirmed', 'reloaded', 'unsent', 'end'].map((text) => `true ${text}`);

function check(isTrue, failure) {
  if (!isTrue) {
    throw new Error(failure);
  }
}

async function until(condition) {
  while (!(await condition())) {
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/** `user` writes notes to itself. Without `userKey`, the client uses its own stored key. */
function world(server, user, userKey) {
  const control = async (path) => Number(await (await fetch(`${server}/${user}/${path}`)).text());
  return {
    open: (...names) =>
      connect({ app, cluster, userKey, checkMs: 2_000, gateways: names.map((name) => `${server}/${user}/${name}`) }),
    send: (client, text, options) => client.execute({ Send: { to: user, text: `true ${text}`, seconds: 3600 } }, options),
    fail: (name) => control(`fault/${name}`),
    struck: () => until(() => control('count')),
  };
}

/** Checks that the messages are the first ones of `TEXTS`, each once, and returns their number. */
function genuine(messages) {
  const texts = messages.map(({ text }) => text).reverse();
  const sorted = (list) => JSON.stringify([...list].sort());
  check(sorted(texts) === sorted(TEXTS.slice(0, texts.length)), `the client showed ${JSON.stringify(texts)}`);
  return texts.length;
}

/** Each step uses a new client, which has not yet learnt to avoid the bad gateway. */
async function survive({ open, send, fail, struck }, user, fault) {
  const [watcher, writer, reader] = await Promise.all([open('bad', 'good'), open('bad', 'good'), open('bad', 'good')]);
  const shown = [];
  const before = TEXTS.indexOf(`true ${fault}`);
  await fail(fault);
  watcher.watch(
    user,
    (messages) => shown.push(messages),
    (error) => shown.push([{ text: String(error) }]),
  );
  await until(() => shown.length > 0);
  await send(writer, fault);
  check(genuine(await reader.queryStale(user)) === before + 1, `a query missed the message while the gateway ${fault}`);
  await until(() => shown.length > 1);
  check(shown.map(genuine).join() === [before, before + 1].join(), `the watch showed ${JSON.stringify(shown)}`);
  await struck();
  [watcher, writer, reader].forEach((client) => client.close());
}

/** Closes a client whose command has no outcome, as if its tab had been closed. */
async function abandon({ open, send, fail, struck }, fault, text) {
  await fail(fault);
  const client = await open('bad');
  const outcome = send(client, text).catch((error) => error);
  await struck();
  client.close();
  check((await outcome) instanceof OutcomeUnknownError, `an abandoned command ended with ${await outcome}`);
}

export async function beforeReload(server, user, userKey) {
  const scene = world(server, user, userKey);
  const [one, other] = await Promise.all([scene.open('good'), scene.open('good')]);
  check(one.publicKey === other.publicKey, 'two tabs got different keys');
  await one.execute({ Join: user });
  await scene.send(one, 'start');
  for (const fault of FAULTS) {
    await survive(scene, user, fault);
  }
  await Promise.all([scene.send(one, 'tab 1'), scene.send(other, 'tab 2')]);
  [one, other].forEach((client) => client.close());
  // This command is executed, but its receipt never arrives.
  await abandon(scene, 'dies', 'unconfirmed');
}

export async function afterReload(server, user, userKey) {
  const scene = world(server, user, userKey);
  const client = await scene.open('good');
  await scene.send(client, 'reloaded');
  client.close();
  // This command never reaches the replicas, so the next client must send it.
  await abandon(scene, 'drops', 'unsent');
  const next = await scene.open('good');
  await scene.send(next, 'end');
  check(genuine(await next.queryStale(user)) === TEXTS.length, 'a command was lost');
  next.close();
}

// In a browser, the page's address names the scene and the user, and the title gets the result.
if ('document' in globalThis) {
  const [name, user] = location.search.slice(1).split('&');
  const report = (result) => (document.title = `${name}: ${result}`);
  ({ beforeReload, afterReload })[name](location.origin, user).then(() => report('passed'), report);
}
