package dev.sluice.vrrp;

/** Hears what happens, on the VRRP thread: must not wait for anything, nor throw. */
@FunctionalInterface
public interface VrrpListener {
  /** Something happened. */
  void on(VrrpEvent event);

  /**
   * The whole state, once at the end of a turn in which any of it changed: after the turn's events,
   * and when the kernel has the addresses.
   */
  default void changed(VrrpStatus status) {}

  /**
   * Addresses are about to change hands between two living routers, and this one gets the other's
   * clients: it preempts, or it wins against another master. Comes before the advert and the
   * gratuitous ARP that draw the clients here.
   *
   * @param contests how often that has happened since the start
   */
  default void contested(long contests) {}

  /**
   * A MASTER with a virtual MAC is alive. If this thread stands still, the kernel goes on answering
   * ARP from that MAC, which would draw the clients of the next master here.
   *
   * @param nanos when the next call is overdue, on the scale of {@link System#nanoTime}; 0: the
   *     instance has stopped advertising
   */
  default void virtualMacOverdueAt(long nanos) {}
}
