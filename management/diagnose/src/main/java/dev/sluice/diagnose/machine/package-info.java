/** Finds the settings, addresses and routes of this machine that would fail clients. */
@NullMarked
package dev.sluice.diagnose.machine;

import org.jspecify.annotations.NullMarked;
