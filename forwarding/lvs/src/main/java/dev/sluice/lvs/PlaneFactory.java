package dev.sluice.lvs;

import java.util.concurrent.Executor;

/** Makes planes of one kind. */
public interface PlaneFactory {
  /**
   * Takes over the plane that forwards here, or makes one. May take seconds; a thread that is
   * interrupted meanwhile leaves everything as it was.
   *
   * @param spec what the running configuration says of it
   * @param owner the thread that will own the plane
   * @throws PlaneException when this machine cannot carry it; the message has the remedy
   * @throws java.util.concurrent.CancellationException when the thread was interrupted
   */
  Plane open(PlaneSpec spec, Executor owner);

  /** Whether the plane of a daemon that was killed still forwards. */
  boolean isLeftBehind();
}
