// The introduction's picture. Moving takes a quarter of a core or more, so it stands still while
// Python starts.

const SLOW_DOWNLOAD_MS = 3000; // for the first half

export class Picture {
  #image;
  #stillSource;
  #isMoving = false;
  /** @type {number | undefined} */
  #timer;

  /** @param {HTMLImageElement} image a still frame, whose `data-moving` names the whole */
  constructor(image) {
    this.#image = image;
    this.#stillSource = image.src;
  }

  /** @param {boolean} isMoving */
  setMoving(isMoving) {
    this.#cancelTimer();
    if (isMoving === this.#isMoving) return;
    this.#isMoving = isMoving;
    this.#image.src = (isMoving && this.#image.dataset.moving) || this.#stillSource;
  }

  /**
   * Moves during a slow download, in which the processor has little else to do.
   * @param {number} share from 0 to 1
   */
  followDownload(share) {
    if (share >= 1) this.setMoving(false);
    else if (share >= 0.5) this.#cancelTimer();
    else this.#timer ??= setTimeout(() => this.setMoving(true), SLOW_DOWNLOAD_MS);
  }

  #cancelTimer() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
