package dev.sluice.http.handler;

import com.sun.net.httpserver.Headers;
import dev.sluice.api.Answer;
import dev.sluice.api.ApiJson;
import dev.sluice.api.request.Request;
import dev.sluice.api.token.Token;
import dev.sluice.http.access.HttpError;
import java.io.IOException;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the answers to the newest commands that had an {@code Idempotency-Key}. A client that
 * has lost an answer can fetch it again, and a repeated request is not executed twice. Browsers
 * repeat a POST on their own when its connection breaks. Thread-safe.
 *
 * <p>All tokens share the keys. Otherwise somebody who has signed in again with another token would
 * be told that their order has not arrived.
 */
final class CommandReceipts {
  private static final int MAX_RECEIPTS = 256;

  /** The limit on the JSON of all requests and answers. The newest receipt may exceed it. */
  private static final int MAX_SIZE = 4 << 20;

  private static final int FORGOTTEN_BITS = 1 << 20;
  private static final Pattern KEY = Pattern.compile("[!-~]{1,100}");

  /** A command with its token, and the length of the body from which it was parsed. */
  record Order(Token token, Request command, int size) {}

  private record Receipt(Order order, CompletableFuture<Answer> answer, long size) {}

  private final SequencedMap<String, Receipt> byKey = new LinkedHashMap<>();

  /** Marks the hash of each dropped key, because "has not arrived" must not be said of it. */
  private final BitSet forgotten = new BitSet();

  /** Returns whether a request only asks for the answer to an earlier one. */
  static boolean isReplay(Headers headers) {
    return headers.containsKey("Replay-Only");
  }

  /** Executes a command, unless its key is known, and writes the response of that one execution. */
  @Nullable HttpError execute(
      Order order, Headers headers, DaemonResponder responder, HttpResponseWriter response)
      throws IOException {
    Request command = order.command;
    List<String> keys = headers.get("Idempotency-Key");
    boolean replayOnly = isReplay(headers);
    if (keys == null && !replayOnly) {
      return responder.respond(command, responder.send(command), response);
    }
    String key = keys == null ? "" : String.join(", ", keys);
    if (!KEY.matcher(key).matches()) {
      return new HttpError(
          400, "send one Idempotency-Key header with 1 to 100 visible ASCII characters");
    }
    if (replayOnly && !List.of("1").equals(headers.get("Replay-Only"))) {
      return new HttpError(400, "Replay-Only must be 1; to execute the request, omit the header");
    }
    var fresh = new Receipt(order, new CompletableFuture<>(), order.size);
    Receipt known;
    synchronized (this) {
      known = replayOnly ? byKey.get(key) : byKey.putIfAbsent(key, fresh);
      if (known == null && replayOnly) {
        return forgotten.get(bit(key))
            ? new HttpError(410, "the daemon no longer remembers this Idempotency-Key")
            : new HttpError(404, "no request with this Idempotency-Key has arrived");
      }
    }
    if (known != null) {
      return known.order.token.equals(order.token) && known.order.command.equals(command)
          ? responder.respond(command, known.answer.join(), response)
          : new HttpError(422, "this Idempotency-Key was used for another request or token");
    }
    try {
      fresh.answer.completeAsync(() -> responder.send(command), Runnable::run).join();
    } finally {
      settle(key, fresh);
    }
    return responder.respond(command, fresh.answer.join(), response);
  }

  /** Adds the size of an answer, and drops the oldest receipts that are not being executed. */
  private void settle(String key, Receipt receipt) {
    Object value = receipt.answer.isCompletedExceptionally() ? null : receipt.answer.join().value();
    long size = receipt.size + (value == null ? 0 : ApiJson.toJson(value).length());
    synchronized (this) {
      byKey.putLast(key, new Receipt(receipt.order, receipt.answer, size));
      long total = byKey.values().stream().mapToLong(Receipt::size).sum();
      var oldest = byKey.entrySet().iterator();
      while (oldest.hasNext() && (byKey.size() > MAX_RECEIPTS || total > MAX_SIZE)) {
        var entry = oldest.next();
        if (entry.getValue().answer.isDone() && !entry.getKey().equals(key)) {
          total -= entry.getValue().size;
          forgotten.set(bit(entry.getKey()));
          oldest.remove();
        }
      }
    }
  }

  private static int bit(String key) {
    return Math.floorMod(key.hashCode(), FORGOTTEN_BITS);
  }
}
