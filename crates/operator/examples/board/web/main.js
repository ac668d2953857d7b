import { connect, TypesChangedError } from './outvote-client.js';
import { app, cluster } from './types.js';

const element = (id) => document.getElementById(id);
const report = (text) => (element('status').textContent = text);
const reportFailure = (failure) => report(failure.error ?? failure.message);

function row({ sender, text, time }) {
  const title = time ? new Date(Number(time / 1000n)).toLocaleString() : '';
  return Object.assign(document.createElement('li'), { textContent: `${sender}: ${text}`, title });
}

function start(board) {
  element('key').textContent = board.publicKey;
  report('Connected.');
  const showStatus = (status) => (element('offline').hidden = status === 'online');
  showStatus(board.status);
  board.onStatus(showStatus);
  board.watch(
    null,
    (messages) => element('messages').replaceChildren(...messages.map(row).reverse()),
    (failure) => {
      if (failure instanceof TypesChangedError) element('outdated').hidden = false;
      else if (failure.error !== 'NotJoined') reportFailure(failure);
    },
  );
  // Each form's ID is the name of its command.
  for (const form of document.forms) {
    form.onsubmit = (event) => {
      event.preventDefault();
      report('Sending...');
      board.execute({ [form.id]: form.elements[0].value }).then(() => report('Done.'), reportFailure);
    };
  }
}

connect({ app, cluster }).then(start, reportFailure);
