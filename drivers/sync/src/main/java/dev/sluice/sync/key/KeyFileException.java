package dev.sluice.sync.key;

import java.io.IOException;

/** A key file cannot be used; the message says which, why, and the remedy. */
public final class KeyFileException extends IOException {
  private static final long serialVersionUID = 1L;

  KeyFileException(String message) {
    super(message);
  }
}
