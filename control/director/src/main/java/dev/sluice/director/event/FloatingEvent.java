package dev.sluice.director.event;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** What happens to a floating address. The names of these records are part of the API. */
public sealed interface FloatingEvent {
  /** The floating address. */
  InetAddress address();

  /**
   * This director asks the provider for the address.
   *
   * @param from its holder; null: nobody
   */
  record Taking(InetAddress address, @Nullable String from) implements FloatingEvent {}

  /**
   * The provider names another holder than before.
   *
   * @param from null: nobody, or this is its first answer
   * @param to null: nobody
   * @param here whether that is this director
   */
  record HolderChanged(
      InetAddress address, @Nullable String from, @Nullable String to, boolean here)
      implements FloatingEvent {}

  /** Something needs a human. */
  record Trouble(InetAddress address, String text) implements FloatingEvent {}

  /** Nothing does any more. */
  record Recovered(InetAddress address) implements FloatingEvent {}
}
