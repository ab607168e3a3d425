package dev.sluice.check;

import dev.sluice.check.conversation.Conversation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.http.HttpConversation;
import dev.sluice.check.http.HttpResponse;
import dev.sluice.check.protocol.AgentAnswer;
import dev.sluice.check.protocol.Http2UrlConversation;
import dev.sluice.check.tls.TlsName;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.check.tls.TlsSession;
import dev.sluice.config.EchoedSecrets;
import dev.sluice.config.SecretKeywords;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.linux.loop.EventLoop;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * A try of one URL: a connection, and with {@code redirects} another one for each step. Redirects
 * are followed on the same real server, whatever host they name: the host goes into the Host
 * header.
 */
final class WebAttempt extends LoopAttempt {
  private final CheckResources tools;
  private final Checker.Http check;
  private final Checker.Url first;
  private final TlsSession session;
  private @Nullable Attempt current;
  private boolean redirected;

  WebAttempt(
      EventLoop loop,
      CheckResources tools,
      Checker.Http check,
      Checker.Url url,
      TlsSession session) {
    super(loop);
    this.tools = tools;
    this.check = check;
    this.first = url;
    this.session = session;
  }

  @Override
  void begin() {
    ask(first, first.ask() == null ? 0 : first.ask().redirects());
  }

  private void ask(Checker.Url url, int redirectsLeft) {
    Conversation talk;
    HttpResponse response;
    boolean two = check.version() == Checker.HttpVersion.HTTP_2;
    if (two) {
      response = HttpConversation.reader(url);
      talk = new Http2UrlConversation(check, url, response);
    } else {
      var one = new HttpConversation(check, url);
      response = one.response();
      talk = one;
    }
    if (check.weightHeader() != null) {
      response.keep(check.weightHeader());
    }
    Checker.Tls tls = check.tls();
    if (tls != null) {
      var options =
          new TlsOptions(
              tools.tls().of(tls.certificate(), tls.verify()),
              tls.sni() ? TlsName.ofHost(serverName(tls, url)) : null,
              url.tlsCompliant(),
              two ? "h2" : "",
              session);
      talk = new TlsConversation(talk, options, tools.workers()::run);
    }
    // A drip-feeding server is cut off here; four timeouts leave honest slow ones alone.
    long whole =
        Math.max(4 * check.connection().timeout().toNanos(), check.pace().delayLoop().toNanos());
    var next = new ConnectionAttempt(loop, tools.scratch(), check.connection(), talk, whole);
    current = next;
    next.start(end -> guarded(() -> ended(end, url, response, redirectsLeft)).run());
  }

  private void ended(End end, Checker.Url url, HttpResponse response, int left) {
    if (end instanceof End.Judged(CheckOutcome outcome)
        && !outcome.passed()
        && redirects(response)
        && first.ask() != null
        && first.ask().redirects() > 0) {
      String where = shown(SecretKeywords.mask("path", response.location()));
      if (left == 0) {
        finish(
            failed(
                outcome,
                "more than %d redirects, the last one to %s"
                    .formatted(first.ask().redirects(), where)));
        return;
      }
      Checker.Url next = follow(url, response.location());
      if (next == null) {
        finish(failed(outcome, "redirected to " + where + ", which is not this service"));
        return;
      }
      redirected = true;
      ask(next, left - 1);
      return;
    }
    finish(weighed(withoutSecrets(end), response.kept()));
  }

  /** Adds the report of {@code weight_header}. An error page may come from another program. */
  private End weighed(End end, @Nullable String value) {
    String name = check.weightHeader();
    if (name == null || !(end instanceof End.Judged(CheckOutcome outcome)) || !outcome.passed()) {
      return end;
    }
    WeightReport report = value == null ? WeightReport.NONE : AgentAnswer.ofHeader(value).report();
    String words =
        value == null
            ? "no header " + name
            : report.isEmpty()
                ? "%s is ignored: '%s' is not a weight from 0 to 65535, a percentage or a state"
                    .formatted(name, shown(EchoedSecrets.hide(first, value)))
                : name + ": " + report.text();
    return new End.Judged(outcome.reporting(report, outcome.evidence() + ", " + words));
  }

  /** A failure may quote the answer, in single quotes, and the answer may repeat the request. */
  private End withoutSecrets(End end) {
    if (end instanceof End.Judged(CheckOutcome outcome) && !outcome.passed()) {
      String evidence = outcome.evidence();
      int quote = evidence.indexOf('\'');
      if (quote >= 0) {
        return failed(
            outcome,
            evidence.substring(0, quote) + EchoedSecrets.hide(first, evidence.substring(quote)));
      }
    }
    return end;
  }

  private static boolean redirects(HttpResponse response) {
    return response.headComplete()
        && !response.location().isEmpty()
        && switch (response.status()) {
          case 301, 302, 303, 307, 308 -> true;
          default -> false;
        };
  }

  /** The URL that a redirect leads to; null: not over this kind of connection, or no URL at all. */
  private Checker.@Nullable Url follow(Checker.Url from, String location) {
    String scheme = check.tls() == null ? "http" : "https";
    URI to;
    try {
      to = URI.create(scheme + "://x" + from.path()).resolve(location);
    } catch (IllegalArgumentException e) {
      return null;
    }
    if (!scheme.equalsIgnoreCase(to.getScheme())) {
      return null;
    }
    String path = to.getRawPath() == null || to.getRawPath().isEmpty() ? "/" : to.getRawPath();
    String query = to.getRawQuery() == null ? "" : "?" + to.getRawQuery();
    String authority = to.getRawAuthority();
    String host = authority == null ? null : authority.substring(authority.lastIndexOf('@') + 1);
    return new Checker.Url(
        path + query,
        from.digest(),
        from.statusCodes(),
        host == null || host.equals("x") ? from.virtualHost() : host,
        from.regex(),
        from.tlsCompliant(),
        from.ask());
  }

  private static End failed(CheckOutcome outcome, String evidence) {
    return new End.Judged(
        new CheckOutcome(
            false,
            null,
            evidence,
            outcome.connectNanos(),
            outcome.firstByteNanos(),
            outcome.totalNanos()));
  }

  private static String shown(String text) {
    return text.length() > 80 ? text.substring(0, 79) + "…" : text;
  }

  @Override
  public boolean isConnected() {
    return redirected || (current != null && current.isConnected());
  }

  @Override
  void release() {
    if (current != null) {
      current.cancel();
      current = null;
    }
  }

  private @Nullable String serverName(Checker.Tls tls, Checker.Url url) {
    if (tls.sniName() != null) {
      return tls.sniName();
    }
    return url.virtualHost() != null ? url.virtualHost() : check.virtualHost();
  }
}
