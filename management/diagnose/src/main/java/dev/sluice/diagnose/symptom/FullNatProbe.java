package dev.sluice.diagnose.symptom;

import dev.sluice.api.rollout.VipProbe.Result;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether real servers accept connections from the local addresses of full NAT. A connection
 * from this host's usual address shows whether a silent server answers at all. A call blocks for up
 * to a second and a half, which covers one retransmitted SYN.
 */
final class FullNatProbe {
  private static final long TIMEOUT_NANOS = 1_500_000_000L;

  /** A server, and the addresses from which the data plane connects to it. */
  record Target(InetSocketAddress server, List<InetAddress> sources) {}

  /** One connection. {@code source} is null for this host's usual address. */
  private record Attempt(InetSocketAddress server, @Nullable InetAddress source) {}

  private FullNatProbe() {}

  static Map<Target, Result> probe(List<Target> targets) throws IOException {
    Map<Attempt, Result> seen = new HashMap<>();
    List<SocketChannel> sockets = new ArrayList<>();
    try (var selector = Selector.open()) {
      for (Target target : targets) {
        target.sources.forEach(
            source -> seen.put(new Attempt(target.server, source), Result.SILENT));
        seen.put(new Attempt(target.server, null), Result.SILENT);
      }
      for (var attempt : seen.entrySet()) {
        sockets.add(SocketChannel.open());
        attempt.setValue(begin(attempt.getKey(), sockets.getLast(), selector));
      }
      long deadline = System.nanoTime() + TIMEOUT_NANOS;
      while (System.nanoTime() - deadline < 0
          && selector.keys().stream().anyMatch(SelectionKey::isValid)) {
        int _ = selector.select(key -> seen.put((Attempt) key.attachment(), finish(key)), 100);
      }
    } finally {
      for (SocketChannel socket : sockets) {
        socket.close();
      }
    }
    Map<Target, Result> results = new HashMap<>();
    targets.forEach(target -> results.put(target, result(target, seen)));
    return results;
  }

  private static Result begin(Attempt attempt, SocketChannel socket, Selector selector) {
    try {
      socket.configureBlocking(false);
      if (attempt.source != null) {
        socket.bind(new InetSocketAddress(attempt.source, 0));
      }
      if (socket.connect(attempt.server)) {
        return Result.ACCEPTED;
      }
      socket.register(selector, SelectionKey.OP_CONNECT, attempt);
      return Result.SILENT;
    } catch (IOException _) {
      return Result.NOT_SENT;
    }
  }

  private static Result finish(SelectionKey key) {
    key.cancel();
    try {
      return ((SocketChannel) key.channel()).finishConnect() ? Result.ACCEPTED : Result.SILENT;
    } catch (IOException e) {
      return e instanceof ConnectException ? Result.REFUSED : Result.SILENT;
    }
  }

  private static Result result(Target target, Map<Attempt, Result> seen) {
    List<Result> all =
        target.sources.stream()
            .map(source -> seen.getOrDefault(new Attempt(target.server, source), Result.NOT_SENT))
            .toList();
    if (all.contains(Result.REFUSED)) {
      return Result.REFUSED;
    }
    if (all.contains(Result.SILENT)) {
      return seen.get(new Attempt(target.server, null)) == Result.ACCEPTED
          ? Result.SILENT
          : Result.NOT_SENT;
    }
    return all.isEmpty() || all.contains(Result.NOT_SENT) ? Result.NOT_SENT : Result.ACCEPTED;
  }
}
