package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.PlainText;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** An element of an answer of EC2; null: the answer does not have it. */
record Xml(String name, @Nullable Element element) {
  /** Text that is no XML has no elements. */
  static Xml parse(String text) {
    try {
      var factory = DocumentBuilderFactory.newDefaultInstance();
      factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
      DocumentBuilder builder = factory.newDocumentBuilder();
      builder.setErrorHandler(new DefaultHandler()); // the default prints to standard error
      return new Xml(
          "", builder.parse(new InputSource(new StringReader(text))).getDocumentElement());
    } catch (ParserConfigurationException | SAXException | IOException _) {
      return new Xml("", null);
    }
  }

  private List<Xml> children(String tag) {
    List<Xml> all = new ArrayList<>();
    for (Node node = element == null ? null : element.getFirstChild();
        node != null;
        node = node.getNextSibling()) {
      if (node instanceof Element child && child.getTagName().equals(tag)) {
        all.add(new Xml(tag, child));
      }
    }
    return all;
  }

  Xml get(String tag) {
    return children(tag).stream().findFirst().orElse(new Xml(tag, null));
  }

  /** The items of this set, which has to be there. */
  List<Xml> items() throws Refusal {
    if (element == null) {
      throw unexpected();
    }
    return children("item");
  }

  /** Null: it is absent or empty. */
  @Nullable String textOrNull() {
    String text = element == null ? "" : element.getTextContent().strip();
    return text.isEmpty() ? null : PlainText.line(text);
  }

  String text() throws Refusal {
    String text = textOrNull();
    if (text == null) {
      throw unexpected();
    }
    return text;
  }

  private Refusal unexpected() {
    return new Refusal(Reason.UNAVAILABLE, "unexpected answer: no usable '" + name + "' in it");
  }
}
