package dev.sluice.director.port;

import dev.sluice.director.event.JournalEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The effects that a director's parts have asked for in the present round. */
public final class Outbox {
  private final List<Effect> effects = new ArrayList<>();
  private final Map<Class<?>, Effect> latest = new HashMap<>();
  private boolean ended;

  /** Creates an empty one. */
  public Outbox() {}

  /** Asks for an effect. One with an immediate result ends the round. */
  public void add(Effect effect) {
    effects.add(effect);
    ended |= effect instanceof Effect.Immediate;
  }

  /** Asks for an effect unless it equals the last one of its kind; returns whether it differed. */
  public boolean set(Effect effect) {
    boolean differs = !effect.equals(latest.put(effect.getClass(), effect));
    if (differs) {
      add(effect);
    }
    return differs;
  }

  /** Records that an effect is in force already, for {@link #set}. */
  public void assume(Effect effect) {
    latest.put(effect.getClass(), effect);
  }

  /** Appends to the journal. */
  public void event(JournalEvent event) {
    effects.add(new Effect.Event(event));
  }

  /** Has the effects carried out before the director goes on; there must be one. */
  public void endRound() {
    ended = true;
  }

  /** Whether the round has to end. */
  public boolean isEnded() {
    return ended;
  }

  /** Hands the effects out, and begins the next round. */
  public List<Effect> take() {
    List<Effect> all = List.copyOf(effects);
    effects.clear();
    ended = false;
    return all;
  }
}
