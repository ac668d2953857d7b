/** Pan and zoom geometry for the picture viewer. All points are relative to the window's centre. */

export type Point = { x: number; y: number };
export type Size = { width: number; height: number };
/**
 * The position of the picture's centre, and its scale relative to the size that fits the window.
 */
export type Zoom = Point & { scale: number };

export const WHOLE: Zoom = { x: 0, y: 0, scale: 1 };

/** Returns the largest size at which the whole picture fits in the window. */
export function fitted(picture: Size, window: Size): Size {
  const scale = Math.min(window.width / picture.width, window.height / picture.height);
  return { width: picture.width * scale, height: picture.height * scale };
}

/** Returns the zoom factor for a double tap. A long screenshot is enlarged to a readable width. */
export function closeScale(shown: Size, window: Size): number {
  return Math.max(2.5, Math.min(window.width, 720) / shown.width, Math.min(window.height, 720) / shown.height);
}

/**
 * Zooms by `factor` and pans so that the point at `from` moves to `to`. The picture never shrinks
 * below its fitted size, and leaves no avoidable gap at the window's edges.
 */
export function moved(zoom: Zoom, factor: number, from: Point, to: Point, shown: Size, window: Size): Zoom {
  const scale = Math.max(1, Math.min(zoom.scale * factor, 3 * closeScale(shown, window)));
  const along = (axis: keyof Point, side: keyof Size) => {
    const max = Math.max(0, (shown[side] * scale - window[side]) / 2);
    return Math.max(-max, Math.min(max, to[axis] - ((from[axis] - zoom[axis]) * scale) / zoom.scale)) || 0;
  };
  return { x: along('x', 'width'), y: along('y', 'height'), scale };
}
