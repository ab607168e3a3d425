package dev.sluice.lvs;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.Recording;
import org.jspecify.annotations.Nullable;

/** The part of a {@link Plane} that shares connections with other directors. */
public interface SharingPlane {
  /**
   * The plane's connections for other directors, until the plane becomes another one; null: this
   * plane cannot share them.
   */
  default @Nullable ConnectionStore connectionStore() {
    return null;
  }

  /**
   * Sets what the plane does by itself for connection sync. On the thread that owns the plane. One
   * that was adopted goes on as before for a few seconds, and then as with {@link Recording#OFF}.
   */
  default void record(Recording recording) {}

  /**
   * Says whether connections of another director are on their way here, as its addresses are.
   * Meanwhile nobody is reset for what this director does not know yet: a segment without an entry
   * is dropped, and sent again by its sender; a connection whose server is lost or removed keeps
   * its entry. With NAT, a handshake that has been silent for half a second counts as unknown: the
   * client may have completed it at the other director. New clients are served as usual.
   *
   * <p>Any thread may call it at any time, and it never waits. A plane that was just opened awaits
   * nothing.
   */
  default void awaitConnections(boolean awaited) {}

  /**
   * Sets from when this process counts as frozen or dead. The plane then keeps the kernel from
   * answering for a virtual MAC that another router takes over. Any thread may call it. A plane may
   * forget the moment, so repeat the call.
   *
   * @param nanos on the scale of {@link System#nanoTime}; 0: never
   * @param holdResets whether it also drops segments without an entry from then on
   */
  default void virtualMacOverdueAt(long nanos, boolean holdResets) {}
}
