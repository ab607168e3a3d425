package dev.sluice.check;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.TlsConversation;
import dev.sluice.check.http.HttpConversation;
import dev.sluice.check.tls.SniName;
import dev.sluice.config.model.check.Checker;
import dev.sluice.linux.loop.EventLoop;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code sluice genhash}: fetches one page as {@code HTTP_GET} or {@code SSL_GET} would,
 * and computes the MD5 digest of its body. It runs a temporary event loop on the calling thread.
 */
public final class HttpBodyDigester {
  private HttpBodyDigester() {}

  /**
   * The result of a fetch.
   *
   * @param digest the MD5 of the body as 32 lowercase hex digits, or null if there was no complete
   *     response
   * @param evidence a description of the outcome, which explains a missing digest
   */
  public record Result(
      @Nullable String digest, String evidence, int status, long bodyBytes, long totalNanos) {}

  /**
   * Fetches the page. This takes at most four times the connection's timeout.
   *
   * @param virtualHost the Host header, or null to use the address and port
   * @param sni whether the virtual host is sent as the TLS server name
   */
  public static Result fetch(
      Checker.Connection to,
      boolean tls,
      boolean sni,
      @Nullable String virtualHost,
      Checker.HttpVersion version,
      String path) {
    BitSet any = new BitSet();
    any.set(100, 600);
    // A dummy digest, which makes the parser hash the body.
    var url = new Checker.Url(path, "0".repeat(32), any, null);
    var pace = new Checker.Pace(Duration.ofHours(1), 0, Duration.ZERO, Duration.ZERO, false);
    var http =
        new Checker.Http(
            to, pace, tls ? new Checker.Tls(sni) : null, virtualHost, version, false, List.of(url));
    var page = new HttpConversation(http, url);
    CheckConversation talk =
        tls ? new TlsConversation(page, sni ? SniName.ofHost(virtualHost) : null) : page;
    var end = new AtomicReference<CheckAttempt.@Nullable End>();
    try (var loop = EventLoop.open("genhash")) {
      var attempt =
          new TcpCheckAttempt(loop, new CheckIoBuffer(), to, talk, 4 * to.timeout().toNanos());
      loop.execute(() ->
          attempt.start(result -> {
            end.set(result);
            loop.stop();
          }));
      loop.run();
    }
    String digest = page.response().framedDigest();
    return switch (end.get()) {
      case CheckAttempt.End.Completed(CheckOutcome outcome) ->
          new Result(
              digest.isEmpty() ? null : digest,
              outcome.evidence(),
              page.response().status(),
              page.response().bodyLength(),
              outcome.totalNanos());
      case CheckAttempt.End.Inconclusive(String reason) -> new Result(null, reason, 0, 0, 0);
      case CheckAttempt.End.Exhausted(String reason) -> new Result(null, reason, 0, 0, 0);
      case null -> new Result(null, "nothing came", 0, 0, 0);
    };
  }
}
