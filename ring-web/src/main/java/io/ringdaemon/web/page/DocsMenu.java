package io.ringdaemon.web.page;

import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.commonmark.node.BulletList;
import org.commonmark.node.Code;
import org.commonmark.node.Heading;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;

/**
 * The menu of the manual. It is read from the index page, so there is only one list of pages. Each
 * heading with a bullet list is a group, and the link at the start of each item is an entry.
 */
public record DocsMenu(List<Group> groups) {
  static final String INDEX = "/docs/README.md";

  public record Group(String title, List<Entry> entries) {}

  /** {@code href} begins with a slash. */
  public record Entry(String title, String href) {}

  static DocsMenu of(Node index) {
    return new DocsMenu(
        children(index)
            .filter(node -> node instanceof Heading heading && heading.getLevel() == 2)
            .map(heading -> new Group(text(heading), entriesBelow(heading)))
            .filter(group -> !group.entries().isEmpty())
            .toList());
  }

  private static List<Entry> entriesBelow(Node heading) {
    return Stream.iterate(heading.getNext(), Objects::nonNull, Node::getNext)
        .takeWhile(node -> !(node instanceof Heading))
        .filter(BulletList.class::isInstance)
        .flatMap(DocsMenu::children)
        .map(item -> (Link) item.getFirstChild().getFirstChild())
        .map(link ->
            new Entry(text(link), URI.create(INDEX).resolve(link.getDestination()).toString()))
        .toList();
  }

  /** The paths of the pages that the menu links to, without those for developers. */
  List<String> pagesForUsers() {
    return groups.stream()
        .flatMap(group -> group.entries().stream())
        .map(entry -> entry.href().replaceFirst("#.*", ""))
        .filter(path -> path.endsWith(".md") && !path.startsWith("/docs/dev/"))
        .distinct()
        .toList();
  }

  static Stream<Node> children(Node parent) {
    return Stream.iterate(parent.getFirstChild(), Objects::nonNull, Node::getNext);
  }

  /** Without any markup. */
  static String text(Node node) {
    if (node instanceof Text plain) {
      return plain.getLiteral();
    }
    return node instanceof Code code
        ? code.getLiteral()
        : children(node).map(DocsMenu::text).collect(Collectors.joining());
  }
}
