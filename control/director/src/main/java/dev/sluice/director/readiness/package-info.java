/** Whether a director can serve an address, and why not. */
@NullMarked
package dev.sluice.director.readiness;

import org.jspecify.annotations.NullMarked;
