@import io.ringdaemon.web.page.DocsPage
@param DocsPage page
<nav aria-label="Manual">
@for(var group : page.menu().groups())
<b>${group.title()}</b>
<ul aria-label="${group.title()}">
@for(var entry : group.entries())
<li><a href="${entry.href()}" aria-current="${entry.href().equals(page.path()) ? "page" : null}">${entry.title()}</a></li>
@endfor
</ul>
@endfor
</nav>
