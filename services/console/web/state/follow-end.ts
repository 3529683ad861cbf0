import { useCallback, useState } from 'preact/hooks';

/** Distance from the end, in pixels, that still counts as the end. */
const endTolerancePx = 30;

/**
 * Keeps a box scrolled to its end until the user scrolls up. Give `content` as `ref` to the only child of the box: its
 * height is observed, because the browser lays out lines only when they come into view.
 */
export function useFollowEnd(): {
  isFollowing: boolean;
  content: (element: HTMLElement | null) => (() => void) | undefined;
} {
  const [isFollowing, setFollowing] = useState(true);
  const content = useCallback((element: HTMLElement | null) => {
    const box = element?.parentElement;
    if (!element || !box) return undefined;
    let follows = true;
    let followedTo = 0;
    setFollowing(true);
    box.onscroll = (): void => {
      if (box.scrollHeight - box.scrollTop - box.clientHeight < endTolerancePx)
        [follows, followedTo] = [true, box.scrollTop];
      else if (box.scrollTop < followedTo - endTolerancePx) follows = false;
      setFollowing(follows);
    };
    const toEnd = (): void => {
      if (!follows) return;
      box.scrollTop = box.scrollHeight;
      followedTo = box.scrollTop;
    };
    const [sizes, children] = [new ResizeObserver(toEnd), new MutationObserver(toEnd)];
    sizes.observe(element);
    // Observe the children too: adding and removing as many lines leaves the height unchanged.
    children.observe(element, { childList: true });
    return () => {
      sizes.disconnect();
      children.disconnect();
    };
  }, []);
  return { isFollowing, content };
}
