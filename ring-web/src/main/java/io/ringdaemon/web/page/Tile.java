package io.ringdaemon.web.page;

/**
 * A large figure at the top of a page.
 *
 * @param style of the note, a class of the style sheet; empty if nothing is wrong
 */
public record Tile(String name, String value, String note, String style) {
  public Tile(String name, String value, String note) {
    this(name, value, note, "");
  }
}
