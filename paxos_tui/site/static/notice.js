// What covers the view: first the introduction, and later a short notice.

import { Picture } from "./picture.js";

const SCROLLED_PIXELS = 40;

/** @param {string} selector */
const $ = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));

export class Notice {
  /** Whether a view is being opened. */
  isBusy = false;
  /** Whether the introduction stays when the view is ready. */
  awaitsChoice = false;
  /** Whether the view behind the introduction can be used. */
  #isReady = false;
  #element = $("#notice");
  #text = $("#status p[role=status]");
  #bar = /** @type {HTMLProgressElement} */ ($("#status progress"));
  #button = $("#status button");
  #picture = new Picture(/** @type {HTMLImageElement} */ ($("#introduction img")));
  #onToggle;

  /** @param {(isShown: boolean) => void} onToggle */
  constructor(onToggle) {
    this.#onToggle = onToggle;
    $("#about").onclick = () => this.#toggleIntroduction();
    this.#element.onkeydown = ({ key }) => {
      if (key === "Escape") this.dismiss();
    };
  }

  /** @param {string} text */
  showBusy(text) {
    this.#show(text);
    this.#element.scrollTop = 0;
    this.isBusy = true;
    this.#bar.hidden = false;
    this.#bar.value = 0; // without a value, it would move all the time
    this.#picture.setMoving(false);
  }

  /**
   * @param {string} text
   * @param {number} share of the download
   */
  showProgress(text, share) {
    if (!this.isBusy) return;
    this.#text.textContent = text;
    this.#text.ariaBusy = String(share < 1); // or every number would be read out
    this.#bar.value = share;
    this.#picture.followDownload(share);
  }

  /**
   * @param {string} text
   * @param {{ label: string, action: () => void }} [button]
   */
  showMessage(text, button) {
    this.#show(text);
    if (!button) return;
    this.#button.textContent = button.label;
    this.#button.onclick = button.action;
    this.#button.hidden = false;
    const isChoosing = $("#introduction").contains(document.activeElement);
    if (document.hasFocus() && !isChoosing) this.#button.focus({ preventScroll: true });
  }

  /** Uncovers the view, unless the visitor is in the middle of the introduction. */
  finish() {
    if (this.awaitsChoice || this.#element.scrollTop > SCROLLED_PIXELS)
      this.#offerView("Everything has loaded.", "Start");
    else this.#hide();
  }

  /** Uncovers the view if it is ready, and returns whether it was. */
  dismiss() {
    if (!this.#isReady) return false;
    this.#hide();
    return true;
  }

  #toggleIntroduction() {
    if (this.awaitsChoice || this.dismiss()) return;
    this.#element.classList.add("introducing");
    if (this.#element.hidden) this.#offerView("", "Back to where you were");
  }

  /**
   * @param {string} text
   * @param {string} label
   */
  #offerView(text, label) {
    this.showMessage(text, { label, action: () => this.#hide() });
    this.#isReady = true;
    this.#picture.setMoving(true);
  }

  /** @param {string} text */
  #show(text) {
    this.isBusy = false;
    this.#isReady = false;
    this.#text.textContent = text;
    this.#text.ariaBusy = "false";
    this.#bar.hidden = true;
    this.#button.hidden = true;
    this.#element.hidden = false;
    this.#onToggle(true);
  }

  #hide() {
    this.isBusy = false;
    this.#isReady = false;
    this.#element.hidden = true;
    this.#element.classList.remove("introducing");
    this.#onToggle(false);
  }
}
