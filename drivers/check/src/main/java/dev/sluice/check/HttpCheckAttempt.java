package dev.sluice.check;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.http.HttpConversation;
import dev.sluice.check.http.HttpResponseParser;
import dev.sluice.check.protocol.HaproxyAgentResponse;
import dev.sluice.check.protocol.Http2UrlConversation;
import dev.sluice.check.tls.SniName;
import dev.sluice.check.tls.TlsOptions;
import dev.sluice.check.tls.TlsResumptionState;
import dev.sluice.config.EchoedSecretMasker;
import dev.sluice.config.SecretKeywords;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.WeightReport;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.linux.loop.EventLoop;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * An attempt of {@code HTTP_GET} or {@code SSL_GET} for one URL, on the check thread. It builds the
 * HTTP/1 or HTTP/2 conversation, wraps it in TLS if needed, and runs it in a {@link
 * TcpCheckAttempt}.
 *
 * <p>With {@code redirects}, each redirect gets a new connection. That connection always goes to
 * the same real server; the redirect's host is used only as the virtual host.
 */
final class HttpCheckAttempt extends AbstractCheckAttempt {
  private final CheckResources resources;
  private final Checker.Http check;
  private final Checker.Url first;
  private final TlsResumptionState session;
  private @Nullable CheckAttempt current;
  private boolean redirected;

  HttpCheckAttempt(
      EventLoop loop,
      CheckResources resources,
      Checker.Http check,
      Checker.Url url,
      TlsResumptionState session) {
    super(loop);
    this.resources = resources;
    this.check = check;
    this.first = url;
    this.session = session;
  }

  @Override
  void begin() {
    fetch(first, first.ask() == null ? 0 : first.ask().redirects());
  }

  private void fetch(Checker.Url url, int redirectsLeft) {
    CheckConversation conversation;
    HttpResponseParser response;
    boolean http2 = check.version() == Checker.HttpVersion.HTTP_2;
    if (http2) {
      response = HttpConversation.newParser(url);
      conversation = new Http2UrlConversation(check, url, response);
    } else {
      var http1 = new HttpConversation(check, url);
      response = http1.response();
      conversation = http1;
    }
    if (check.weightHeader() != null) {
      response.captureHeader(check.weightHeader());
    }
    Checker.Tls tls = check.tls();
    if (tls != null) {
      var options =
          new TlsOptions(
              resources.tls().of(tls.certificate(), tls.verify()),
              tls.sni() ? SniName.ofHost(serverName(tls, url)) : null,
              url.tlsCompliant(),
              http2 ? "h2" : "",
              session);
      conversation = new TlsConversation(conversation, options, resources.workers()::run);
    }
    // The total timeout stops a server that trickles data. Four times the idle timeout is enough
    // for a server that is merely slow.
    long totalTimeoutNanos =
        Math.max(4 * check.connection().timeout().toNanos(), check.pace().delayLoop().toNanos());
    var next =
        new TcpCheckAttempt(
            loop, resources.scratch(), check.connection(), conversation, totalTimeoutNanos);
    current = next;
    next.start(end -> guarded(() -> ended(end, url, response, redirectsLeft)).run());
  }

  private void ended(End end, Checker.Url url, HttpResponseParser response, int left) {
    if (end instanceof End.Completed(CheckOutcome outcome)
        && !outcome.passed()
        && isRedirect(response)
        && first.ask() != null
        && first.ask().redirects() > 0) {
      String withoutLogin =
          response.location().replaceFirst("//[^/?#]*@", "//" + Secrecy.MASK + "@");
      String where = abbreviate(SecretKeywords.mask("path", withoutLogin));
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
      fetch(next, left - 1);
      return;
    }
    finish(withWeightReport(withoutSecrets(end), response.capturedValue()));
  }

  /**
   * Adds the weight that the server reports in {@code weight_header}. A failed attempt is skipped,
   * because an error page may come from another program.
   */
  private End withWeightReport(End end, @Nullable String value) {
    String name = check.weightHeader();
    if (name == null
        || !(end instanceof End.Completed(CheckOutcome outcome))
        || !outcome.passed()) {
      return end;
    }
    WeightReport report =
        value == null ? WeightReport.NONE : HaproxyAgentResponse.ofHeader(value).report();
    String text =
        value == null
            ? "no header " + name
            : report.isEmpty()
                ? "%s is ignored: '%s' is not a weight from 0 to 65535, a percentage or a state"
                    .formatted(name, abbreviate(EchoedSecretMasker.hide(first, value)))
                : name + ": " + report.text();
    return new End.Completed(outcome.passedWithReport(report, outcome.evidence() + ", " + text));
  }

  /**
   * Masks secrets in the evidence of a failure. The evidence may quote the response in single
   * quotes, and the response may echo the request.
   */
  private End withoutSecrets(End end) {
    if (end instanceof End.Completed(CheckOutcome outcome) && !outcome.passed()) {
      String evidence = outcome.evidence();
      int quote = evidence.indexOf('\'');
      if (quote >= 0) {
        return failed(
            outcome,
            evidence.substring(0, quote)
                + EchoedSecretMasker.hide(first, evidence.substring(quote)));
      }
    }
    return end;
  }

  private static boolean isRedirect(HttpResponseParser response) {
    return response.headComplete()
        && !response.location().isEmpty()
        && switch (response.status()) {
          case 301, 302, 303, 307, 308 -> true;
          default -> false;
        };
  }

  /**
   * Returns the URL that a redirect leads to. Returns null if the location is invalid, or switches
   * to another scheme.
   */
  private Checker.@Nullable Url follow(Checker.Url from, String location) {
    String scheme = check.tls() == null ? "http" : "https";
    URI to;
    // "x" is a placeholder host, which survives only if the location is relative.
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
    return new End.Completed(
        new CheckOutcome(
            false,
            null,
            evidence,
            outcome.connectNanos(),
            outcome.firstByteNanos(),
            outcome.totalNanos()));
  }

  private static String abbreviate(String text) {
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
