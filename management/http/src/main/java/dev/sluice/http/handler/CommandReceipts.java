package dev.sluice.http.handler;

import com.sun.net.httpserver.Headers;
import dev.sluice.api.Answer;
import dev.sluice.api.request.Request;
import dev.sluice.http.access.HttpError;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the answers to the newest commands that had an {@code Idempotency-Key}. A client that
 * has lost an answer can fetch it again, and a repeated request is not executed twice. Browsers
 * repeat a POST on their own when its connection breaks. Thread-safe.
 */
final class CommandReceipts {
  private static final int MAX_RECEIPTS = 256;
  private static final Pattern KEY = Pattern.compile("[!-~]{1,100}");

  private record Receipt(Request command, CompletableFuture<Answer> answer) {}

  private final SequencedMap<String, Receipt> byKey = new LinkedHashMap<>();

  /** Returns whether a request only asks for the answer to an earlier one. */
  static boolean isReplay(Headers headers) {
    return headers.containsKey("Replay-Only");
  }

  /** Executes a command, unless its key is known, and writes the response of that one execution. */
  @Nullable HttpError execute(
      Request command, Headers headers, DaemonResponder responder, HttpResponseWriter response)
      throws IOException {
    String key = headers.getFirst("Idempotency-Key");
    boolean replayOnly = isReplay(headers);
    if (key == null && !replayOnly) {
      return responder.respond(command, responder.send(command), response);
    }
    if (key == null || !KEY.matcher(key).matches()) {
      return new HttpError(400, "Idempotency-Key must have 1 to 100 visible ASCII characters");
    }
    var fresh = new Receipt(command, new CompletableFuture<>());
    Receipt known;
    synchronized (this) {
      known = replayOnly ? byKey.get(key) : byKey.putIfAbsent(key, fresh);
      if (byKey.size() > MAX_RECEIPTS) {
        byKey.pollFirstEntry();
      }
    }
    if (known != null) {
      return known.command.equals(command)
          ? responder.respond(command, known.answer.join(), response)
          : new HttpError(422, "this Idempotency-Key was used for another request or token");
    }
    if (replayOnly) {
      return new HttpError(404, "no request with this Idempotency-Key has arrived");
    }
    fresh.answer.completeAsync(() -> responder.send(command), Runnable::run);
    return responder.respond(command, fresh.answer.join(), response);
  }
}
