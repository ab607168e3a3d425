package dev.sluice.dbus;

import java.util.List;

/**
 * The result of a D-Bus method {@link BusMethodCall}: a return value or an error. {@link
 * BusMethodDispatcher} produces it, and {@link BusConnection} encodes it as a D-Bus message.
 */
sealed interface BusReply {
  /** Success without a return value. */
  record Done() implements BusReply {}

  /** Success with a string as the return value. */
  record Text(String text) implements BusReply {}

  /** The value of a property. */
  record One(Property property) implements BusReply {}

  /** The values of all properties. */
  record All(List<Property> properties) implements BusReply {}

  /**
   * An error.
   *
   * @param error the part of the error name after {@code org.freedesktop.DBus.Error.}
   */
  record Refused(String error, String why) implements BusReply {}

  /**
   * A property with its value. In keepalived every property is a D-Bus struct, even if it has only
   * one field.
   */
  record Property(String name, String signature, List<Object> fields) {}
}
