@import io.ringdaemon.web.Finding
@import io.ringdaemon.web.ProblemCode
@import io.ringdaemon.web.health.PlannedAbsence
@param Finding finding
@if(finding.code() != ProblemCode.INFO) (<a href="${PlannedAbsence.runbookOf(finding).runbook()}"><code>${finding.code().word()}</code></a>)@endif