/** Where an opened picture stands in its window. All points count from the window's middle. */

export type Point = { x: number; y: number };
export type Size = { width: number; height: number };
/** The picture's middle, and how many times as large it is as when it is seen whole. */
export type Zoom = Point & { scale: number };

export const WHOLE: Zoom = { x: 0, y: 0, scale: 1 };

/** The size at which all of the picture is seen, as large as the window allows. */
export function fitted(picture: Size, window: Size): Size {
  const scale = Math.min(window.width / picture.width, window.height / picture.height);
  return { width: picture.width * scale, height: picture.height * scale };
}

/** What a double press leads to: a long screenshot becomes as wide as one reads it. */
export function closeScale(shown: Size, window: Size): number {
  return Math.max(2.5, Math.min(window.width, 720) / shown.width, Math.min(window.height, 720) / shown.height);
}

/**
 * Enlarged by a factor, so that what was at `from` is at `to`. The picture is never smaller than
 * whole, and leaves no gap at an edge that it could cover.
 */
export function moved(zoom: Zoom, factor: number, from: Point, to: Point, shown: Size, window: Size): Zoom {
  const scale = Math.max(1, Math.min(zoom.scale * factor, 3 * closeScale(shown, window)));
  const along = (axis: keyof Point, side: keyof Size) => {
    const most = Math.max(0, (shown[side] * scale - window[side]) / 2);
    return Math.max(-most, Math.min(most, to[axis] - ((from[axis] - zoom[axis]) * scale) / zoom.scale)) || 0;
  };
  return { x: along('x', 'width'), y: along('y', 'height'), scale };
}
