package dev.sluice.dbus;

import java.util.List;

/** The answer to a {@link Call}. */
sealed interface Reply {
  /** It was done, and returns nothing. */
  record Done() implements Reply {}

  /** It returns a string. */
  record Text(String text) implements Reply {}

  /** The value of a property. */
  record One(Property property) implements Reply {}

  /** Those of all. */
  record All(List<Property> properties) implements Reply {}

  /**
   * It was not done.
   *
   * @param error what follows {@code org.freedesktop.DBus.Error.}
   */
  record Refused(String error, String why) implements Reply {}

  /** A property; keepalived's are structures, even that of one field. */
  record Property(String name, String signature, List<Object> fields) {}
}
