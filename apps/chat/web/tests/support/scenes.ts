/** What the tests do in browsers that WebDriver controls. */

import type { Session } from './webdriver.ts';

/** Plays a scene in several browsers at once. A failure reports what the page showed. */
export async function inEach(browsers: Session[], scene: (browser: Session) => Promise<unknown>): Promise<void> {
  const play = (browser: Session) =>
    scene(browser).catch(async (cause: unknown) => {
      const shown = await browser.evaluate(() => document.body.innerText).catch(() => 'nothing, because the page is frozen');
      throw new Error(`${browser.name} failed. It shows:\n${shown}`, { cause });
    });
  await Promise.all(browsers.map(play));
}

/** Waits for a message whose receipt this browser has verified. */
export const read = (browser: Session, text: string) => browser.find('li[data-index] [data-check=checked]', text);

export async function write(browser: Session, text: string): Promise<void> {
  await browser.find('.log li[data-index], .log .empty');
  await browser.type('.composer textarea', text);
  await browser.press('Send', '.composer > .send');
}
