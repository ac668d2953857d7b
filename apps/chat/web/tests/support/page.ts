/** What the browser tests do on the page. */

import { expect, type Locator, type Page, type Request } from '@playwright/test';
import { expectHidden, expectNone, expectSome, expectVisible, soon } from './soon.ts';

/** What the browser complained of since the last look. */
let problems: string[] = [];

/** With this set, a change of the page is tried without building the program that holds it. */
export const IS_FROM_CHECKOUT = process.env['OUTVOTE_PAGE'] === 'checkout';
const DIST = '../dist';

/** Answers in place of the program, which may hold an older page. */
export async function serveCheckout(page: Page, host = '127.0.0.1'): Promise<void> {
  const isPage = ({ hostname, pathname }: URL) =>
    hostname === host && (pathname === '/' || /^\/(assets|manual)\//.test(pathname));
  await page.context().route(isPage, (route) => {
    const { pathname } = new URL(route.request().url());
    return route.fulfill({ path: DIST + (pathname === '/' ? '/index.html' : pathname) });
  });
}

/** Opens the page and notes every breach of its content security policy and every script error. */
export async function openPage(page: Page, url: string): Promise<void> {
  page.on('console', (message) => {
    if (/Content.Security.Policy|Trusted ?Type/i.test(message.text())) {
      problems.push(message.text());
    }
  });
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('dialog', (dialog) => {
    // The web app asks before the page is left while it prepares a file.
    if (dialog.type() === 'beforeunload') {
      void dialog.accept();
    } else {
      problems.push(`a dialog: ${dialog.message()}`);
      void dialog.dismiss();
    }
  });
  if (IS_FROM_CHECKOUT) {
    await serveCheckout(page);
  }
  await page.goto(url);
  await expectVisible(page.locator('.hello, .app'));
}

/** Waits until the policy has kept a page from asking this address, which is then no problem. */
export async function expectBlocked(url: string): Promise<void> {
  // The browser says it twice: as a breach, and as a request that failed.
  await soon(() => problems.filter((problem) => problem.includes(url))).toHaveLength(2);
  problems = problems.filter((problem) => !problem.includes(url));
}

/** Accepts that the policy has kept pages from asking these addresses, however often they tried. */
export function allowBlocked(urls: readonly string[]): void {
  problems = problems.filter((problem) => !urls.some((url) => problem.includes(`${url}/api/`)));
}

export function expectNoProblems(): void {
  const found = problems;
  problems = [];
  expect(found).toEqual([]);
}

export const composer = (page: Page): Locator => page.getByRole('textbox', { name: /^Message / });
/** The messages that are in the document, without those that wait. */
export const lines = (page: Page, text?: string): Locator =>
  page.locator('li[data-index]', text === undefined ? {} : { hasText: text });
export const texts = (page: Page): Locator => page.locator('li[data-index] .words');
/** What the visitor wrote and nobody has agreed on yet. */
export const waiting = (page: Page): Locator => page.locator('li[data-state]');
export const title = (page: Page): Locator => page.locator('h1 bdi');

/** Takes a name, which leads into the lobby, or into the room that the address names. */
export async function takeName(page: Page, name: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Your name' }).fill(name);
  await page.keyboard.press('Enter');
  await expectVisible(page.locator('.app'));
}

/**
 * Takes a name and saves the recovery code, whose dialog appears together with the chat. The demo
 * and the made-up cluster offer none.
 */
export async function register(page: Page, name: string): Promise<void> {
  await takeName(page, name);
  if (await page.locator('dialog.recovery').count()) {
    await page.getByRole('button', { name: 'I have saved it' }).click();
  }
}

/** A request of one `SetEncryptionKey`: session, nonce, count, salt, author and length. */
const SETS_KEY = /"[0-9a-f]{120}01[0-9a-f]{192}00[0-9a-f]{8}08/;

/**
 * Among real replicas a page with a new name goes on to set its encryption key. This waits for
 * that, too: no request is under way afterwards.
 */
export async function settleIn(page: Page, name: string): Promise<void> {
  let isSent = false;
  const note = (request: Request) => (isSent ||= SETS_KEY.test(request.postData() ?? ''));
  page.on('request', note);
  await register(page, name);
  await soon(() => isSent, 'the page sets its encryption key').toBe(true);
  page.off('request', note);
  await expectAnswers(page);
}

export async function createRoom(page: Page, room: string, access: 'public' | 'invite-only' = 'public'): Promise<void> {
  await page.getByRole('button', { name: 'New room' }).click();
  await page.getByLabel('Name', { exact: true }).fill(room);
  await page.getByRole('radio', { name: access === 'public' ? 'Everybody in the lobby' : 'Only people I invite' }).check();
  await page.getByRole('button', { name: 'Create room' }).click();
  await expectHidden(page.getByRole('dialog'));
  await expect(title(page)).toHaveText(room, { ignoreCase: true });
}

/** By its address, as a link would. */
export async function openRoom(page: Page, room: string): Promise<void> {
  await page.evaluate((name) => {
    location.hash = encodeURIComponent(name);
  }, room);
  await expect(page.locator('.app')).toHaveAttribute('data-at', 'room');
}

/** The search is loaded on demand: what is typed before it is there goes elsewhere. */
export async function search(page: Page, words: string): Promise<void> {
  await page.keyboard.press('Control+k');
  await expect(page.getByRole('dialog').getByRole('combobox')).toBeFocused();
  await page.keyboard.insertText(words);
}

/** Presses a button that says "Copied" for two seconds, which a busy test may not look at. */
export async function copyBy(button: Locator): Promise<void> {
  const said = await button.evaluateHandle((one) => {
    const words: string[] = [];
    const note = () => words.push(one.textContent.trim());
    new MutationObserver(note).observe(one, { subtree: true, childList: true, characterData: true });
    return words;
  });
  await button.click();
  await soon(() => said.jsonValue()).toContain('Copied');
}

/** On a busy computer a leader may be replaced, and that takes the status line for a minute. */
export async function withoutStageNews(page: Page): Promise<void> {
  await page.route('**/api/v1/heard', (route) => route.abort());
}

/** A time zone in which no day ends during a test. */
export function zoneOfNoon(): string {
  const behind = new Date().getUTCHours() - 12;
  return `Etc/GMT${behind < 0 ? '' : '+'}${behind}`;
}

export async function write(page: Page, text: string): Promise<void> {
  // Until the page knows what stands in the room it may show a message twice: where it was agreed,
  // and as one on its way.
  await expectSome(page.locator('.log li[data-index], .log .empty'));
  await composer(page).fill(text);
  await composer(page).press('Enter');
}

/**
 * Writes and waits until the message stands at its agreed place, and the page holds the answer to
 * its request.
 */
export async function post(page: Page, text: string): Promise<void> {
  await write(page, text);
  const [beginning] = text.split('\n', 1);
  await expectSome(lines(page, beginning));
  await expectAnswers(page);
}

/**
 * Waits until the page holds the answers to all its requests. A replica's stream may show a message
 * before its request is answered. A page that is loaded anew in between asks again, and the proven
 * answer takes the place of whatever a liar shows there.
 */
export async function expectAnswers(page: Page): Promise<void> {
  await expectNone(waiting(page));
  await expectUnanswered(page, 0);
}

/**
 * Waits until so many of the visitor's requests are numbered and have no answer, those of other
 * tabs included.
 */
export async function expectUnanswered(page: Page, count: number): Promise<void> {
  await soon(() => page.evaluate(countUnanswered)).toBe(count);
}

/**
 * How many requests the browser keeps for the next visit, because their outcome is not known. Runs
 * in the page.
 */
async function countUnanswered(): Promise<number> {
  const asked = <T>(request: IDBRequest<T>) =>
    new Promise<T>((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
  const database = await asked(indexedDB.open('outvote'));
  try {
    return await asked(database.transaction('outbox').objectStore('outbox').count());
  } finally {
    database.close();
  }
}

/** Opens what the chip tells more of, with its details. */
export async function openMachines(page: Page): Promise<Locator> {
  const machines = page.locator('.pop.machines');
  if (!(await machines.isVisible())) {
    // Outside a demonstration the chip is hidden while all is well, and the profile's dialog would
    // cover the chat.
    await page.locator('.chip').dispatchEvent('click');
    await machines.getByText('Details').click();
  }
  return machines;
}

/** Chooses an action from the menu of the message with this text. */
export async function act(page: Page, text: string, name: string): Promise<void> {
  await lines(page, text).locator('.words').first().hover();
  await page.getByRole('button', { name: 'More' }).click();
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
}
