package dev.sluice.sync.machine;

import dev.sluice.sync.codec.Message.Hello;
import org.jspecify.annotations.Nullable;

/** Compares the first messages of two directors. */
public final class Greeting {
  /** The newest protocol version that we speak. */
  public static final int VERSION = 1;

  /** The oldest protocol version that we speak. */
  public static final int OLDEST = 1;

  /**
   * The refusal of a director that connected to itself, which is no mistake: all directors may have
   * the same list of peers.
   */
  public static final String ITSELF = "it is this director itself";

  private Greeting() {}

  /** Our first message. */
  public static Hello of(long director) {
    return new Hello(VERSION, OLDEST, director);
  }

  /** Whether a director has connected to itself. */
  static boolean isItself(Hello ours, Hello theirs) {
    return ours.director() == theirs.director();
  }

  /** Why these two cannot go on, in words for the operator of the first; null: they can. */
  public static @Nullable String refusal(Hello ours, Hello theirs) {
    if (isItself(ours, theirs)) {
      return ITSELF;
    }
    if (ours.version() < theirs.oldest()) {
      return "it speaks version %s of the protocol, this director only %s: upgrade this one"
          .formatted(versions(theirs), versions(ours));
    }
    if (theirs.version() < ours.oldest()) {
      return "it speaks only version %s of the protocol, this director %s: upgrade the peer"
          .formatted(versions(theirs), versions(ours));
    }
    return null;
  }

  private static String versions(Hello of) {
    return of.oldest() == of.version()
        ? Integer.toString(of.version())
        : of.oldest() + " to " + of.version();
  }
}
