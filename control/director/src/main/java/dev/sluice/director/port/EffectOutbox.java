package dev.sluice.director.port;

import dev.sluice.director.event.JournalEvent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the {@link DirectorEffect}s that the parts of a director emit during one <em>round</em>,
 * which is one call of {@code Director.reconcile}. The director does no I/O, so an <em>effect</em>
 * is an action that it asks the daemon to carry out, such as applying a table. All parts share one
 * outbox on the core thread.
 *
 * <p>{@link #addIfChanged} remembers the last effect of each type and suppresses repetitions, so a
 * part can emit its desired state in every round. A part can also end the round early if later
 * steps depend on its effects having been carried out.
 */
public final class EffectOutbox {
  private final List<DirectorEffect> effects = new ArrayList<>();
  private final Map<Class<?>, DirectorEffect> lastByType = new HashMap<>();
  private boolean roundEnded;

  public EffectOutbox() {}

  /**
   * Adds an effect. A {@link DirectorEffect.Immediate} ends the round, because its result is
   * needed.
   */
  public void add(DirectorEffect effect) {
    effects.add(effect);
    roundEnded |= effect instanceof DirectorEffect.Immediate;
  }

  /**
   * Adds an effect unless it equals the last effect of its type that was passed to this method or
   * to {@link #assumeApplied}. Returns whether the effect was added.
   */
  public boolean addIfChanged(DirectorEffect effect) {
    boolean differs = !effect.equals(lastByType.put(effect.getClass(), effect));
    if (differs) {
      add(effect);
    }
    return differs;
  }

  /**
   * Records that an effect is already applied, so that {@link #addIfChanged} suppresses an equal
   * one.
   */
  public void assumeApplied(DirectorEffect effect) {
    lastByType.put(effect.getClass(), effect);
  }

  /** Adds an effect that appends an event to the journal. */
  public void addEvent(JournalEvent event) {
    effects.add(new DirectorEffect.Event(event));
  }

  /**
   * Ends the round, so that its effects are carried out before the remaining steps run. The round
   * must contain at least one effect, because the caller stops reconciling after an empty round.
   */
  public void endRound() {
    roundEnded = true;
  }

  /** Returns whether the remaining steps of this round must be skipped. */
  public boolean isRoundEnded() {
    return roundEnded;
  }

  /** Removes and returns the collected effects, and starts the next round. */
  public List<DirectorEffect> takeAll() {
    List<DirectorEffect> all = List.copyOf(effects);
    effects.clear();
    roundEnded = false;
    return all;
  }
}
