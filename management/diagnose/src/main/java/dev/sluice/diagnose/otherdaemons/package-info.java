/**
 * The daemons of this machine that do the same work, keepalived and other instances of sluice, and
 * the command line by which they are known.
 */
@NullMarked
package dev.sluice.diagnose.otherdaemons;

import org.jspecify.annotations.NullMarked;
