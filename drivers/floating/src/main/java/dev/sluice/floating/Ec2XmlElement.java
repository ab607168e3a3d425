package dev.sluice.floating;

import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.config.TextSanitizer;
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

/**
 * An element of an EC2 XML response. Navigating to a missing child is safe, but reading a required
 * value that is missing throws a {@link CloudApiException}.
 *
 * @param name the tag, for error messages
 * @param element the element, or null if the response does not have it
 */
record Ec2XmlElement(String name, @Nullable Element element) {
  /** Parses a response. Text that is not XML yields a value without children. */
  static Ec2XmlElement parse(String text) {
    try {
      var factory = DocumentBuilderFactory.newDefaultInstance();
      factory.setFeature("http://apache.org/xml/features/disallow-doctype-decl", true);
      DocumentBuilder builder = factory.newDocumentBuilder();
      // The default handler would print to standard error.
      builder.setErrorHandler(new DefaultHandler());
      return new Ec2XmlElement(
          "", builder.parse(new InputSource(new StringReader(text))).getDocumentElement());
    } catch (ParserConfigurationException | SAXException | IOException _) {
      return new Ec2XmlElement("", null);
    }
  }

  private List<Ec2XmlElement> children(String tag) {
    List<Ec2XmlElement> all = new ArrayList<>();
    for (Node node = element == null ? null : element.getFirstChild();
        node != null;
        node = node.getNextSibling()) {
      if (node instanceof Element child && child.getTagName().equals(tag)) {
        all.add(new Ec2XmlElement(tag, child));
      }
    }
    return all;
  }

  Ec2XmlElement get(String tag) {
    return children(tag).stream().findFirst().orElse(new Ec2XmlElement(tag, null));
  }

  /** Returns the {@code item} children of this element, which must exist. */
  List<Ec2XmlElement> items() throws CloudApiException {
    if (element == null) {
      throw unexpected();
    }
    return children("item");
  }

  /** Returns the element's text, or null if the element is missing or empty. */
  @Nullable String textOrNull() {
    String text = element == null ? "" : element.getTextContent().strip();
    return text.isEmpty() ? null : TextSanitizer.line(text);
  }

  String text() throws CloudApiException {
    String text = textOrNull();
    if (text == null) {
      throw unexpected();
    }
    return text;
  }

  private CloudApiException unexpected() {
    return new CloudApiException(
        Reason.UNAVAILABLE, "unexpected answer: no usable '" + name + "' in it");
  }
}
