package dev.sluice.diagnose.symptom;

import dev.sluice.diagnose.firewall.ClosedChain;
import dev.sluice.diagnose.firewall.FirewallRule;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of probing a server whose clients get no answer. */
public sealed interface ProbeResult {

  /** Whether it shows a fault by itself, whoever the clients are. */
  default boolean showsFault() {
    return switch (this) {
      case Direct reply -> reply != Direct.ANSWERS;
      case Here here -> !here.listens();
      case Elsewhere _ -> false;
    };
  }

  /**
   * The result of a connection to the virtual address at a server of direct routing. Of two
   * results, the one that stands later here has to be mended first.
   */
  enum Direct implements ProbeResult {
    /** It does not answer: it lacks the address, or drops packets for it. */
    SILENT,
    /** It answers this machine: it has the address, and its service listens on it. */
    ANSWERS,
    /** The answers to clients come through this machine, which drops them. */
    THROUGH_HERE,
    /** It has the address, and nothing listens on it. */
    REFUSES,
    /** It refuses there, and takes a connection to the same port of its own address. */
    OWN_ADDRESS_ONLY
  }

  /**
   * The server is this machine.
   *
   * @param listens whether a program has the port
   * @param closed chains of the firewall that may drop the packets on their way
   * @param diverted a rule that redirects packets for the port; null: none
   */
  record Here(boolean listens, List<ClosedChain> closed, @Nullable FirewallRule diverted)
      implements ProbeResult {
    public Here {
      closed = List.copyOf(closed);
    }
  }

  /**
   * The server is another machine, which this one cannot look into.
   *
   * @param closed chains of this machine's firewall that may drop what the kernel forwards there
   */
  record Elsewhere(List<ClosedChain> closed) implements ProbeResult {
    /** The server was not probed. */
    public static final Elsewhere UNSEEN = new Elsewhere(List.of());

    public Elsewhere {
      closed = List.copyOf(closed);
    }
  }
}
