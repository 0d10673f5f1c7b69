@import io.ringdaemon.web.Finding
@param Finding finding
!{var level = finding.level(); var more = (finding.afterHeadline() + " " + finding.effect()).strip();}
<p class="what"><span class="sign" aria-hidden="true">${level.sign()}</span> <span class="vh">${level.word()}: </span><bdi>${finding.headline()}</bdi></p>
@if(!more.isEmpty())<p><bdi>@template.linked(text = more)</bdi></p>@endif
