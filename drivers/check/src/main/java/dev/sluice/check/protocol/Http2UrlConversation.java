package dev.sluice.check.protocol;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.http.HttpJudge;
import dev.sluice.check.http.HttpRequests;
import dev.sluice.check.http.HttpResponse;
import dev.sluice.check.protocol.Hpack.Header;
import dev.sluice.config.model.check.Checker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Requests a URL over HTTP/2. The answer is rewritten as HTTP/1 for {@link
 * dev.sluice.check.http.HttpResponse}, so that both are judged by the same criteria.
 */
public final class Http2UrlConversation extends Http2Conversation {
  private final Checker.Url url;
  private final HttpResponse response;
  private boolean headed;

  public Http2UrlConversation(Checker.Http check, Checker.Url url, HttpResponse response) {
    super(request(check, url), HttpRequests.body(url));
    this.url = url;
    this.response = response;
  }

  private static List<Header> request(Checker.Http check, Checker.Url url) {
    var headers = new ArrayList<Header>();
    headers.add(new Header(":method", HttpRequests.method(url)));
    headers.add(new Header(":scheme", check.tls() == null ? "http" : "https"));
    headers.add(new Header(":authority", HttpRequests.host(check, url)));
    headers.add(new Header(":path", url.path()));
    headers.add(new Header("user-agent", HttpRequests.USER_AGENT));
    int body = HttpRequests.body(url).length;
    if (body > 0) {
      headers.add(new Header("content-length", Integer.toString(body)));
    }
    for (String line : HttpRequests.headers(url)) {
      int colon = line.indexOf(':');
      String name = line.substring(0, colon).strip().toLowerCase(Locale.ROOT);
      if (!name.equals("host") && !name.equals("connection")) {
        headers.add(new Header(name, line.substring(colon + 1).strip()));
      }
    }
    return headers;
  }

  @Override
  protected void headers(List<Header> headers, boolean last) {
    if (headed) {
      return; // trailers
    }
    String status = "";
    var head = new StringBuilder();
    for (Header h : headers) {
      if (h.name().equals(":status")) {
        if (h.value().startsWith("1")) {
          return; // 100 and its like: the answer follows
        }
        status = h.value();
      } else if (h.name().equals("content-length")
          || h.name().equals("location")
          || response.keeps(h.name())) {
        head.append(h.name()).append(": ").append(h.value()).append("\r\n");
      }
    }
    headed = true;
    String all = "HTTP/1.1 " + status + " \r\n" + head + "\r\n";
    response.feed(ByteBuffer.wrap(all.getBytes(StandardCharsets.ISO_8859_1)));
    judge();
  }

  @Override
  protected void data(ByteBuffer part) {
    response.feed(part);
    judge();
  }

  @Override
  protected void ended() {
    response.endOfStream();
    judge();
  }

  @Override
  public long pageBytes() {
    return response.bodyLength();
  }

  private void judge() {
    if (response.finished()) {
      AnswerVerdict verdict = HttpJudge.judge(url, response);
      if (verdict.passed()) {
        pass(verdict.evidence());
      } else {
        fail(verdict.evidence());
      }
    }
  }
}
