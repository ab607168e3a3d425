package dev.sluice.check.protocol;

import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.check.http.HttpCheckRequestBuilder;
import dev.sluice.check.http.HttpResponseParser;
import dev.sluice.check.http.HttpResponseValidator;
import dev.sluice.check.protocol.HpackCodec.Header;
import dev.sluice.config.model.check.Checker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP/2 protocol of {@code HTTP_GET} and {@code SSL_GET}, for one URL. It rewrites the
 * response as HTTP/1.1 for {@link dev.sluice.check.http.HttpResponseParser}, so that both versions
 * are validated by the same code.
 */
public final class Http2UrlConversation extends Http2Conversation {
  private final Checker.Url url;
  private final HttpResponseParser response;
  private boolean headersReceived;

  public Http2UrlConversation(Checker.Http check, Checker.Url url, HttpResponseParser response) {
    super(request(check, url), HttpCheckRequestBuilder.body(url));
    this.url = url;
    this.response = response;
  }

  private static List<Header> request(Checker.Http check, Checker.Url url) {
    var configured = new ArrayList<Header>();
    for (String line : HttpCheckRequestBuilder.headers(url)) {
      int colon = line.indexOf(':');
      String name = line.substring(0, colon).strip().toLowerCase(Locale.ROOT);
      configured.add(new Header(name, line.substring(colon + 1).strip()));
    }
    // HTTP/2 sends the host as :authority, and forbids Connection (RFC 9113 sections 8.3.1, 8.2.2).
    String host = find(configured, "host").orElse(HttpCheckRequestBuilder.host(check, url));
    configured.removeIf(h -> h.name().equals("host") || h.name().equals("connection"));

    var headers = new ArrayList<Header>();
    headers.add(new Header(":method", HttpCheckRequestBuilder.method(url)));
    headers.add(new Header(":scheme", check.tls() == null ? "http" : "https"));
    headers.add(new Header(":authority", host));
    headers.add(new Header(":path", url.path()));
    if (find(configured, "user-agent").isEmpty()) {
      headers.add(new Header("user-agent", HttpCheckRequestBuilder.USER_AGENT));
    }
    int body = HttpCheckRequestBuilder.body(url).length;
    if (body > 0 && find(configured, "content-length").isEmpty()) {
      headers.add(new Header("content-length", Integer.toString(body)));
    }
    headers.addAll(configured);
    return headers;
  }

  private static Optional<String> find(List<Header> headers, String name) {
    return headers.stream().filter(h -> h.name().equals(name)).map(Header::value).findFirst();
  }

  @Override
  protected void onHeaders(List<Header> headers, boolean last) {
    if (headersReceived) {
      return; // These are trailers, which the check ignores.
    }
    String status = "";
    var head = new StringBuilder();
    for (Header h : headers) {
      if (h.name().equals(":status")) {
        if (h.value().startsWith("1")) {
          return; // This is an interim 1xx response, and the final one follows.
        }
        status = h.value();
      } else if (response.needsHeader(h.name())) {
        head.append(h.name()).append(": ").append(h.value()).append("\r\n");
      }
    }
    headersReceived = true;
    String all = "HTTP/1.1 " + status + " \r\n" + head + "\r\n";
    response.feed(ByteBuffer.wrap(all.getBytes(StandardCharsets.ISO_8859_1)));
    evaluateIfFinished();
  }

  @Override
  protected void onData(ByteBuffer part) {
    response.feed(part);
    evaluateIfFinished();
  }

  @Override
  protected void onResponseEnd() {
    response.endOfStream();
    evaluateIfFinished();
  }

  @Override
  public long bodyBytes() {
    return response.bodyLength();
  }

  @Override
  public long keptBytes() {
    return response.keptBytes();
  }

  @Override
  public @Nullable ResponseEvaluation resultOnError() {
    return HttpResponseValidator.validateHead(url, response);
  }

  @Override
  protected ResponseEvaluation resultOnClose() {
    ResponseEvaluation head = resultOnError();
    return head != null ? head : super.resultOnClose();
  }

  private void evaluateIfFinished() {
    if (response.finished()) {
      ResponseEvaluation result = HttpResponseValidator.validate(url, response);
      if (result.passed()) {
        pass(result.evidence());
      } else {
        fail(result.evidence());
      }
    }
  }
}
