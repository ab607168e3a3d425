/** From what runs to the records of the API. */
@NullMarked
package dev.sluice.report.status;

import org.jspecify.annotations.NullMarked;
