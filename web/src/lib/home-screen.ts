/**
 * Safari deletes what a page keeps after seven days without a visit, and all browsers on an iPhone
 * are Safari inside. A page on the home screen, or in a Mac's Dock, is spared.
 */

type Browser = Pick<Navigator, 'userAgent' | 'maxTouchPoints'> & { standalone?: boolean };

/** Who forgets the visitor's name, and which place would keep it; `null` if nobody does. */
export function forgetful({ userAgent, maxTouchPoints, standalone }: Browser): { who: string; isDock: boolean } | null {
  const isWebKit = /AppleWebKit/.test(userAgent) && /iPhone|iPad|Macintosh/.test(userAgent) && !/Chrome\//.test(userAgent);
  if (!isWebKit || standalone === true) {
    return null;
  }
  // An iPad calls itself a Mac.
  const isDock = /Macintosh/.test(userAgent) && maxTouchPoints === 0;
  return { who: /CriOS|FxiOS|EdgiOS/.test(userAgent) ? 'This browser' : 'Safari', isDock };
}
