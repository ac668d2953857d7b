import { connect } from './outvote-client.js';
import { app, cluster } from './types.js';

const report = (text) => (document.querySelector('#status').textContent = text);
const reportFailure = (failure) => report(failure.error ?? failure.message);
const chat = await connect({ app, cluster });
report('Connected.');

function onSubmit(id, action) {
  const form = document.getElementById(id);
  form.onsubmit = (event) => {
    event.preventDefault();
    action(Object.fromEntries(new FormData(form))).then(report, reportFailure);
  };
}

function show(messages) {
  const row = ({ sender, text }) => Object.assign(document.createElement('li'), { textContent: `${sender}: ${text}` });
  document.querySelector('#messages').replaceChildren(...messages.map(row));
}

let to = '';
let stop = () => {};

onSubmit('join', async ({ user }) => {
  await chat.execute({ Join: user });
  return `Welcome, ${user}.`;
});

onSubmit('open', async ({ other }) => {
  stop();
  show([]);
  to = other;
  stop = chat.watch(to, show, reportFailure);
  return `Talking to ${to}.`;
});

onSubmit('send', async ({ text, seconds }) => {
  await chat.execute({ Send: { to, text, seconds: Number(seconds) } });
  return 'Sent.';
});
