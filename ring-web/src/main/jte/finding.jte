@import gg.jte.Content
@import io.ringdaemon.web.Finding
@param Finding finding
@param String details = ""
@param Content action = null
@param String silence = ""
<li data-key="${finding.code().word()}" class="${finding.level().style()}"><span class="sign" aria-hidden="true">${finding.level().sign()}</span><span class="vh">${finding.level().word()}: </span> <b><bdi>${finding.headline()}</bdi></b> <bdi>@template.linked(text = (finding.afterHeadline() + " " + finding.effect()).strip())</bdi> @if(!finding.command().isEmpty())<code>${finding.command()}</code> @endif@if(action != null)${action}@else@template.linked(text = finding.action())@template.details(href = details)@template.runbook(finding = finding)@endif@template.silenceButton(href = silence, finding = finding)</li>
