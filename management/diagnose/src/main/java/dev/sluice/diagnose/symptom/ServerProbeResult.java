package dev.sluice.diagnose.symptom;

import dev.sluice.diagnose.firewall.DroppingChain;
import dev.sluice.diagnose.firewall.Firewall.Diversion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of probing a real server whose clients get no answer. {@link FailingServerProbe}
 * produces it, and {@link SymptomExplainer} uses it to select the likely cause. The variant depends
 * on how the server is reached: by direct routing or a tunnel, on this host itself, or in another
 * way.
 */
public sealed interface ServerProbeResult {

  /** Returns whether this result alone proves a fault, whoever the clients are. */
  default boolean showsFault() {
    return switch (this) {
      case Direct reply -> reply != Direct.ANSWERS;
      case LocalServer here -> !here.listens();
      case RemoteServer _ -> false;
    };
  }

  /**
   * The result of a test connection to the VIP on a server with direct routing. The order matters:
   * if a probe has two results, the later constant wins, because its fault must be fixed first.
   */
  enum Direct implements ServerProbeResult {
    /** The server does not reply: it lacks the VIP, or drops packets for it. */
    SILENT,
    /** The server replies to this host: it has the VIP, and its service listens on it. */
    ANSWERS,
    /** The server sends its replies to clients through this host, which drops them. */
    THROUGH_HERE,
    /** The server has the VIP, but nothing listens on it. */
    REFUSES,
    /**
     * The server refuses connections to the VIP, but accepts them on the same port of its own
     * address.
     */
    OWN_ADDRESS_ONLY
  }

  /**
   * The server runs on this host.
   *
   * @param listens whether a program listens on the server's port
   * @param closed the firewall chains that may drop the packets on their way
   * @param diverted a rule that redirects packets for the port, or null if there is none
   */
  record LocalServer(boolean listens, List<DroppingChain> closed, @Nullable Diversion diverted)
      implements ServerProbeResult {
    public LocalServer {
      closed = List.copyOf(closed);
    }
  }

  /**
   * The server is another host, which this host cannot inspect.
   *
   * @param closed the chains of this host's firewall that may drop the packets that the kernel
   *     forwards to the server
   */
  record RemoteServer(List<DroppingChain> closed) implements ServerProbeResult {
    /** The server was not probed. */
    public static final RemoteServer NOT_PROBED = new RemoteServer(List.of());

    public RemoteServer {
      closed = List.copyOf(closed);
    }
  }
}
