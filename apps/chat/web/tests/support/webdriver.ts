/**
 * A client for the few W3C WebDriver commands that `engines.spec.ts` needs. Playwright cannot drive
 * WebKit or Firefox as Debian builds them.
 */

import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

/** This limit only ends a test that hangs. Three browsers start slowly on a busy machine. */
const DEADLINE_MS = 180_000;
const POLL_MS = 100;
/** WebDriver's code for the Enter key. */
const ENTER = '\uE007';

/** Each command's name in Marionette, with its path in WebDriver. */
const PATHS = {
  Navigate: 'url',
  NewWindow: 'window/new',
  SwitchToWindow: 'window',
  GetWindowHandle: 'window',
  ExecuteAsyncScript: 'execute/async',
  ElementSendKeys: 'element/{id}/value',
};
export type Transport = (command: keyof typeof PATHS, parameters: Record<string, unknown>) => Promise<unknown>;

/**
 * Returns the first truthy result of `check`. An error counts as "not yet", because scripts fail
 * while a page loads.
 */
export async function until<T>(what: string, check: () => Promise<T>): Promise<NonNullable<T>> {
  const deadline = Date.now() + DEADLINE_MS;
  let last: unknown;
  while (Date.now() < deadline) {
    const result = await check().catch((error: unknown) => void (last = error));
    if (result) {
      return result;
    }
    await delay(POLL_MS);
  }
  throw new Error(`timed out while waiting for ${what}`, { cause: last });
}

/** Starts a session with the WebDriver server on this loopback port. */
export async function overHttp(port: number, capabilities: object): Promise<Transport> {
  const call = async (path: string, body?: object) => {
    const options = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, {
      ...options,
      // A server may close an idle connection just as it is used again.
      headers: { connection: 'close' },
      signal: AbortSignal.timeout(DEADLINE_MS),
    });
    const { value } = (await response.json()) as { value: unknown };
    return response.ok ? value : Promise.reject(new Error(`${path}: ${JSON.stringify(value).slice(0, 300)}`));
  };
  await until('the WebDriver server', () => call('status'));
  const { sessionId } = (await call('session', { capabilities: { alwaysMatch: capabilities } })) as { sessionId: string };
  return (command, { id, ...body }) =>
    call(`session/${sessionId}/${PATHS[command].replace('{id}', String(id))}`, command === 'GetWindowHandle' ? undefined : body);
}

/**
 * Starts a session with Firefox itself, because Debian 12 has no geckodriver. Its protocol,
 * Marionette, sends the same commands over TCP, each as `LENGTH:JSON`.
 */
export async function overMarionette(port: number, capabilities: object): Promise<Transport> {
  const socket = await until('Firefox', async () => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    return socket;
  });
  let received = Buffer.alloc(0);
  let lastId = 0;
  // A broken connection shows as a command without a reply.
  socket.on('error', () => undefined);
  socket.on('data', (data: Buffer) => {
    received = Buffer.concat([received, data]);
    for (let start = received.indexOf(':') + 1; start > 0; start = received.indexOf(':') + 1) {
      const end = start + Number(received.subarray(0, start - 1));
      if (received.length < end) {
        return;
      }
      const message: unknown = JSON.parse(String(received.subarray(start, end)));
      received = received.subarray(end);
      socket.emit(Array.isArray(message) ? `reply ${message[1]}` : 'greeting', message);
    }
  });
  const next = (event: string) => once(socket, event, { signal: AbortSignal.timeout(DEADLINE_MS) });
  const call = async (command: string, parameters: object) => {
    lastId += 1;
    const message = JSON.stringify([0, lastId, `WebDriver:${command}`, parameters]);
    socket.write(`${Buffer.byteLength(message)}:${message}`);
    const [[, , error, result]] = await next(`reply ${lastId}`);
    if (error !== null) {
      throw new Error(`${command}: ${error.error}: ${error.message}`);
    }
    return result !== null && 'value' in result ? result.value : result;
  };
  await next('greeting');
  await call('NewSession', capabilities);
  return call;
}

/** Runs in the page. Returns the last usable match whose label or text contains `text`. */
function locate(selector: string, text: string): Element | undefined {
  // A modal dialog makes the rest of the page inert.
  const root = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document;
  return [...root.querySelectorAll(selector)].findLast(
    (one) => one.checkVisibility() && !one.matches(':disabled') && (one.ariaLabel ?? one.textContent).includes(text),
  );
}

/** One browser, whose commands go to its current tab. */
export class Session {
  readonly name: string;
  readonly #send: Transport;

  constructor(name: string, send: Transport) {
    this.name = name;
    this.#send = send;
  }

  /** Runs a function in the page. It cannot use any variable from outside. */
  evaluate<A extends unknown[], T>(run: (...args: A) => T, ...args: A): Promise<Awaited<T>> {
    return this.#execute(`return (${run})(...args);`, args);
  }

  /** Waits until a function returns something truthy in the page. */
  waitFor<A extends unknown[], T>(what: string, check: (...args: A) => T, ...args: A) {
    // Repeating the check inside the page costs much less CPU time than repeating the command.
    const body = `for (let round = 0; round < 20; round += 1) {
      const result = await (${check})(...args);
      if (result) return result;
      await new Promise((resolve) => setTimeout(resolve, ${POLL_MS}));
    }`;
    return until(`${what} in ${this.name}`, () => this.#execute<Awaited<T>>(body, args));
  }

  async #execute<T>(body: string, args: unknown[]): Promise<T> {
    const script = `const args = [...arguments], done = args.pop();
      (async () => { ${body} })().then((result) => done({ result }), (error) => done({ failure: String(error) }));`;
    const outcome = (await this.#send('ExecuteAsyncScript', { script, args })) as { result: T; failure?: string };
    if (outcome.failure !== undefined) {
      throw new Error(outcome.failure);
    }
    return outcome.result;
  }

  /** Waits for an element, and returns WebDriver's reference to it. */
  async find(selector: string, text = ''): Promise<string> {
    return String(Object.values(await this.waitFor(`“${selector}” with “${text}”`, locate, selector, text))[0]);
  }

  /** Types into a field, or gives a file input the path of a file. */
  async type(selector: string, text: string): Promise<void> {
    await this.#sendKeys(selector, '', text);
  }

  /** Presses a button with the keyboard. A click could miss while new messages move the button. */
  async press(label: string, selector = 'button'): Promise<void> {
    await this.#sendKeys(selector, label, ENTER);
  }

  async #sendKeys(selector: string, label: string, text: string): Promise<void> {
    try {
      await this.#send('ElementSendKeys', { id: await this.find(selector, label), text });
    } catch (error) {
      // The page has replaced the element since it was found, so no key was sent.
      if (!String(error).includes('stale element reference')) {
        throw error;
      }
      await this.#sendKeys(selector, label, text);
    }
  }

  async goTo(url: string): Promise<void> {
    await this.#send('Navigate', { url });
  }

  /** Firefox's own command would be a hard reload, which bypasses the service worker. */
  async reload(): Promise<void> {
    await this.evaluate(() => void Object.assign(window, { isOld: true }));
    // The page may be gone before it has answered.
    await this.evaluate(() => void setTimeout(() => location.reload())).catch(() => undefined);
    await until(`a reload in ${this.name}`, () => this.evaluate(() => !('isOld' in window)));
  }

  /** Opens an empty tab, and returns the handles of the current tab and of the new one. */
  async openTab(): Promise<[string, string]> {
    const current = (await this.#send('GetWindowHandle', {})) as string;
    // WebKit's driver cannot bring a tab to the front, and a hidden page gets no microphone.
    const type = this.name === 'WebKit' ? 'window' : 'tab';
    return [current, ((await this.#send('NewWindow', { type })) as { handle: string }).handle];
  }

  async switchTo(handle: string): Promise<void> {
    await this.#send('SwitchToWindow', { handle });
  }
}
