/**
 * Validates the scripts that a configuration names. It checks whether they can run and are safe to
 * run as root, and scans their text for commands that work with keepalived but not with sluice. No
 * script is executed here.
 */
@NullMarked
package dev.sluice.config.read.script;

import org.jspecify.annotations.NullMarked;
