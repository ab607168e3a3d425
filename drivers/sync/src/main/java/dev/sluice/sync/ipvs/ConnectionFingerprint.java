package dev.sluice.sync.ipvs;

import dev.sluice.lvs.connection.SyncedConnection;
import java.util.Objects;

/** Hashes of a connection, with which large numbers of them can be recognized in little memory. */
final class ConnectionFingerprint {
  private ConnectionFingerprint() {}

  /** Identifies the entry: its client, its service and its destination. */
  static long ofEntry(SyncedConnection c) {
    long hash = mix(mix(c.clientHigh()) ^ c.clientLow());
    hash = mix(hash ^ ((long) c.server().service().hashCode() << Short.SIZE) ^ c.clientPort());
    return mix(hash ^ Objects.hashCode(c.detail()));
  }

  /** Identifies the entry together with its server and its state, and is never 0. */
  static int ofContents(SyncedConnection c) {
    long contents = (long) c.server().real().hashCode() << Byte.SIZE | c.state().number();
    return (int) mix(ofEntry(c) ^ contents) | 1;
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
