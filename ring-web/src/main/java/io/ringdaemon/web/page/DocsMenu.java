package io.ringdaemon.web.page;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.commonmark.ext.gfm.tables.TableBlock;
import org.commonmark.node.Code;
import org.commonmark.node.Heading;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;

/**
 * The menu of the manual. It is the table below the README's heading "Documentation", so there is
 * only one list of pages.
 */
public record DocsMenu(List<Group> groups) {
  public record Group(String title, List<Entry> entries) {}

  /** {@code href} begins with a slash. */
  public record Entry(String title, String href) {}

  static DocsMenu of(Node readme) {
    Node table =
        children(readme)
            .dropWhile(node -> !(node instanceof Heading && text(node).equals("Documentation")))
            .filter(TableBlock.class::isInstance)
            .findFirst()
            .orElseThrow();
    return new DocsMenu(children(table.getLastChild()).map(DocsMenu::group).toList());
  }

  private static Group group(Node row) {
    return new Group(
        text(row.getFirstChild()),
        children(row.getLastChild())
            .filter(Link.class::isInstance)
            .map(link -> new Entry(text(link), "/" + ((Link) link).getDestination()))
            .toList());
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
